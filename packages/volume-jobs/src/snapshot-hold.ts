/**
 * Snapshots that backups and archives are made of. One is made for the work and removed after it; should
 * the process die before, the next backup or export of the volume removes it. After a successful backup the snapshot
 * stays until the next one to the same repository, which needs it to tell what changed.
 * Whoever works with one has a lock on the volume's root, far beyond any byte, which ends with the session.
 */
import { randomBytes } from 'node:crypto';
import type { ClusterClient } from '@holdfast/client';
import {
  BACKUP_SNAPSHOTS,
  checkOneInstant,
  type FileSystem,
  HoldfastError,
  isKeptFor,
  type LockRequest,
  lockedByteOf,
  type NodeReference,
  nameBytes,
  RECEIVING_NAME,
  ROOT_INODE,
  SNAPSHOT_HOLDS_AT,
  SNAPSHOTS_INODE,
  type Snapshot,
  STAGE_AMONG,
  STAGE_PREFIX,
  type VolumeRecord,
} from '@holdfast/protocol';
import { safetyTermsOf, scheduledTime } from '@holdfast/schedule';

/** Names of these snapshots: those that are removed in any case, and those that a repository keeps one of. */
const NAME = /^holdfast-backup-([0-9a-f]{10})$/;
const KEPT_NAME = /^holdfast-backup-([0-9a-f]{8})-([0-9a-f]{10})$/;

/** A snapshot that lasts at least as long as the work with it. */
export interface SnapshotInUse {
  readonly snapshot: Snapshot;
  /** Its root. */
  readonly root: NodeReference;
}

function asRoot(): { uid: number; gid: number; pid: number; requestId: number } {
  return { uid: 0, gid: 0, pid: 0, requestId: 0 };
}

/** Sets a lock that stands for something on a volume's root. EAGAIN when somebody else has it. */
export async function setLock(
  fileSystem: FileSystem,
  root: NodeReference,
  { start, type }: { readonly start: number; readonly type: LockRequest['type'] },
): Promise<void> {
  const lock = { family: 'posix', type, start, end: start + 1, owner: '1', pid: 0 } as const;
  await fileSystem.setLock(root, lock, { wait: false }, asRoot());
}

/** Removes snapshots of backups that nobody needs (any more); who is alive has a lock on what it uses. */
async function removeUnused(
  client: ClusterClient,
  volume: VolumeRecord,
  root: NodeReference,
  isUnused: (snapshot: Snapshot) => boolean,
): Promise<void> {
  const fileSystem = client.fileSystem();
  for (const snapshot of await client.snapshots.list(volume)) {
    if (!isUnused(snapshot)) continue;
    const { name } = snapshot;
    const start = lockedByteOf(name);
    try {
      await setLock(fileSystem, root, { start, type: 'write' });
      await client.snapshots.remove(volume, name);
      await setLock(fileSystem, root, { start, type: 'unlock' });
    } catch (error) {
      const code = error instanceof HoldfastError ? error.code : '';
      if (!['EAGAIN', 'NOT_FOUND', 'ENOENT'].includes(code)) throw error;
    }
  }
}

/** The root of a volume as it is now. */
export function presentOf({ number }: VolumeRecord): NodeReference {
  return { volume: number, ino: ROOT_INODE };
}

/** Whether the root of a volume, or of a snapshot, has the hidden directory of a receive, a restore or an import. */
export async function isIncomplete(
  fileSystem: Pick<FileSystem, 'lookup' | 'readDirectory'>,
  root: NodeReference,
): Promise<boolean> {
  const receiving = await fileSystem
    .lookup(root, RECEIVING_NAME, asRoot())
    .catch((error: unknown) => {
      if (error instanceof HoldfastError && error.code === 'ENOENT') return undefined;
      throw error;
    });
  return receiving !== undefined || (await stageIn(fileSystem, root)) !== undefined;
}

/** The name of the stage in the root of a volume, or of a snapshot; undefined when it has none. */
export async function stageIn(
  fileSystem: Pick<FileSystem, 'readDirectory'>,
  root: NodeReference,
): Promise<string | undefined> {
  // A stage is older than all beside it.
  const { entries } = await fileSystem.readDirectory(root, 0, STAGE_AMONG, asRoot());
  return entries.find((one) => one.name.startsWith(STAGE_PREFIX))?.name;
}

/** Whether the root of a volume, or of a snapshot, has anything but a stage. */
export async function hasContent(fileSystem: FileSystem, root: NodeReference): Promise<boolean> {
  const { entries } = await fileSystem.readDirectory(root, 0, STAGE_AMONG, asRoot());
  return entries.some((one) => !one.name.startsWith(STAGE_PREFIX));
}

/** The root of a snapshot, without a look at the present of its volume: who uses that is not disturbed. */
export async function snapshotRoot(
  fileSystem: FileSystem,
  { volume }: NodeReference,
  name: string,
): Promise<NodeReference> {
  const text = nameBytes(name);
  return (await fileSystem.lookup({ volume, ino: SNAPSHOTS_INODE }, text, asRoot())).node;
}

/** The root of a snapshot that is complete. CONFLICT. */
async function rootAt(
  client: ClusterClient,
  present: NodeReference,
  name: string,
): Promise<NodeReference> {
  const fileSystem = client.fileSystem();
  const node = await snapshotRoot(fileSystem, present, name);
  if (!(await isIncomplete(fileSystem, node))) return node;
  throw new HoldfastError(
    'CONFLICT',
    `the volume was being filled when snapshot '${name}' was taken: the snapshot is incomplete; choose another one`,
  );
}

interface Named {
  readonly volume: VolumeRecord;
  readonly name: string;
}

async function findNamed(client: ClusterClient, { volume, name }: Named): Promise<Snapshot> {
  const all = await client.snapshots.list(volume);
  const snapshot = all.find((found) => found.name === name);
  if (snapshot !== undefined) return snapshot;
  throw new HoldfastError(
    'NOT_FOUND',
    `volume '${volume.name}' has no snapshot '${name}'; see 'holdfast snapshot ls ${volume.name}'`,
  );
}

/** Runs a task with a snapshot that exists; one of a schedule, or one that expires, is not removed meanwhile. NOT_FOUND. */
async function withNamed<T>(
  client: ClusterClient,
  named: Named,
  task: (held: SnapshotInUse) => Promise<T>,
): Promise<T> {
  const present = presentOf(named.volume);
  const snapshot = await findNamed(client, named);
  const run = async (): Promise<T> => {
    const root = await rootAt(client, present, named.name);
    // The root was found by the name alone.
    if ((await findNamed(client, named)).generation === snapshot.generation)
      return task({ snapshot, root });
    throw new HoldfastError(
      'NOT_FOUND',
      `snapshot '${named.name}' was removed meanwhile, and another one has its name now; try again to use that one`,
    );
  };
  // Nobody else removes what a user made.
  if (scheduledTime(named.name) === undefined && safetyTermsOf(snapshot) === undefined)
    return run();
  const start = SNAPSHOT_HOLDS_AT + snapshot.generation;
  const fileSystem = client.fileSystem();
  await setLock(fileSystem, present, { start, type: 'read' });
  try {
    await findNamed(client, named); // it may have gone before the lock was there
    return await run();
  } finally {
    await setLock(fileSystem, present, { start, type: 'unlock' }).catch(() => {});
  }
}

/**
 * Runs a task with the snapshot of this name or, without a name, with one of now that is removed
 * behind it. NOT_FOUND, ENOSPC when the volume has too many snapshots.
 */
export async function withSnapshot<T>(
  client: ClusterClient,
  { volume, name }: { readonly volume: VolumeRecord; readonly name?: string },
  task: (held: SnapshotInUse) => Promise<T>,
): Promise<T> {
  if (name !== undefined) return withNamed(client, { volume, name }, task);
  const fileSystem = client.fileSystem();
  const present = presentOf(volume);
  await removeUnused(client, volume, present, (snapshot) => NAME.test(snapshot.name));
  const own = `${BACKUP_SNAPSHOTS}${randomBytes(5).toString('hex')}`;
  // Before the snapshot is there: nobody may find it without its lock.
  const start = lockedByteOf(own);
  await setLock(fileSystem, present, { start, type: 'write' });
  const snapshot = await client.snapshots.create(volume, own);
  try {
    return await task({ snapshot, root: await rootAt(client, present, own) });
  } finally {
    // What cannot be removed now, the next backup removes.
    await client.snapshots.remove(volume, own).catch(() => {});
    await setLock(fileSystem, present, { start, type: 'unlock' }).catch(() => {});
  }
}

/** Runs the step that takes a snapshot, and what has to be done before and after it. */
export type TakeSnapshot = <T>(step: () => Promise<T>) => Promise<T>;

/** A backup's work with snapshots. */
export interface BackupHold extends SnapshotInUse {
  /**
   * Finds the snapshot of a generation, and has it stay until the work is done. Undefined when it is gone.
   * What earlier backups into the repository left beside it is removed.
   */
  readonly holdBase: (generation: number | undefined) => Promise<Snapshot | undefined>;
}

/**
 * Runs a backup into a repository with the snapshot of this name or, without a name, with one of now,
 * which stays when the backup was good; then those of earlier backups into the repository go. NOT_FOUND, ENOSPC.
 */
export async function withBackupSnapshot<T>(
  client: ClusterClient,
  {
    volume,
    name,
    repository,
    take = (step) => step(),
  }: {
    readonly volume: VolumeRecord;
    readonly name?: string;
    readonly repository: string;
    readonly take?: TakeSnapshot;
  },
  task: (held: BackupHold) => Promise<T>,
): Promise<T> {
  const present = presentOf(volume);
  const fileSystem = client.fileSystem();
  const locked: number[] = [];
  const lock = async (start: number, type: 'read' | 'write'): Promise<void> => {
    await setLock(fileSystem, present, { start, type });
    locked.push(start);
  };
  const find = async (generation: number): Promise<Snapshot | undefined> =>
    (await client.snapshots.list(volume)).find((one) => one.generation === generation);
  const run = async (held: SnapshotInUse): Promise<T> => {
    const isOlder = (one: Snapshot): boolean =>
      isKeptFor(one.name, repository) && one.generation < held.snapshot.generation;
    const holdBase = async (generation = 0): Promise<Snapshot | undefined> => {
      let base = await find(generation);
      if (base !== undefined) {
        await lock(holdOf(base), 'read');
        base = await find(generation); // it may have gone before the lock was there
      }
      const isLeft = (one: Snapshot): boolean => isOlder(one) && one.generation !== generation;
      await removeUnused(client, volume, present, isLeft);
      return base;
    };
    const result = await task({ ...held, holdBase });
    // The backup is good: what cannot be tidied up now, the next one does.
    await removeUnused(client, volume, present, isOlder).catch(() => {});
    return result;
  };
  try {
    if (name !== undefined) return await withNamed(client, { volume, name }, run);
    await removeUnused(client, volume, present, (one) => NAME.test(one.name));
    const own = keptName(repository);
    // Before the snapshot is there: nobody may find it without its lock.
    await lock(lockedByteOf(own), 'write');
    try {
      const snapshot = await take(() => client.snapshots.create(volume, own));
      return await run({ snapshot, root: await rootAt(client, present, own) });
    } catch (error) {
      await client.snapshots.remove(volume, own).catch(() => {});
      throw error;
    }
  } finally {
    for (const start of locked) {
      await setLock(fileSystem, present, { start, type: 'unlock' }).catch(() => {});
    }
  }
}

function keptName(repository: string): string {
  return `${BACKUP_SNAPSHOTS}${repository.slice(0, 8)}-${randomBytes(5).toString('hex')}`;
}

/**
 * Runs the backup of each volume of a group in turn, with the group's snapshots of this name or, without a name, with new ones.
 * Of those, only the ones of good backups stay. With `onFailure`, it goes on after a backup that fails. Throws as
 * {@link withBackupSnapshot}, and CONFLICT for snapshots of different instants.
 */
export async function withGroupSnapshots<T>(
  client: ClusterClient,
  {
    volumes,
    name,
    repository,
    take,
    onFailure,
  }: {
    readonly volumes: readonly VolumeRecord[];
    readonly name: string | undefined;
    readonly repository: string;
    readonly take: TakeSnapshot;
    readonly onFailure?: (volume: VolumeRecord, error: unknown) => void;
  },
  backUp: (volume: VolumeRecord, snapshot: Snapshot) => Promise<T>,
): Promise<T[]> {
  const own = name ?? keptName(repository);
  const results = new Map<VolumeRecord, T>();
  await using ending = new AsyncDisposableStack();
  if (name === undefined) {
    const [fileSystem, start] = [client.fileSystem(), lockedByteOf(own)];
    for (const volume of volumes) {
      // Before the snapshot is there: nobody may find it without its lock.
      await setLock(fileSystem, presentOf(volume), { start, type: 'write' });
      ending.defer(() =>
        setLock(fileSystem, presentOf(volume), { start, type: 'unlock' }).catch(() => {}),
      );
    }
    ending.defer(async () => {
      for (const volume of volumes.filter((one) => !results.has(one)))
        await client.snapshots.remove(volume, own).catch(() => {});
    });
    await take(() => client.snapshots.createGroup(volumes, own));
  }
  const members = await Promise.all(
    volumes.map(async (record) => {
      const snapshot = await findNamed(client, { volume: record, name: own });
      await rootAt(client, presentOf(record), own);
      return { record, volume: record.name, snapshot };
    }),
  );
  checkOneInstant(members);
  for (const { record, snapshot } of members)
    try {
      results.set(record, await backUp(record, snapshot));
    } catch (error) {
      if (onFailure === undefined) throw error;
      onFailure(record, error);
    }
  return [...results.values()];
}

/** The byte that stands for a snapshot which is to stay. */
function holdOf({ name, generation }: Snapshot): number {
  return KEPT_NAME.test(name) ? lockedByteOf(name) : SNAPSHOT_HOLDS_AT + generation;
}
