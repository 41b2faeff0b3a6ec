/** Backs volumes up to a repository, and restores them. */

import { createHash } from 'node:crypto';
import { type FileHandle, open, readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import {
  type BackupCounts,
  type BackupOptions,
  type BackupResult,
  type BackupSnapshot,
  backup,
  listSnapshots,
  noneRestored,
  type PathFilter,
  type Repository,
  type RestoreCounts,
  restore,
  SnapshotContent,
} from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import {
  DirectorySink,
  DrySink,
  type Overwrite,
  syncFileSystem,
  type TreeSink,
  type TreeSource,
} from '@holdfast/file-tree';
import {
  BACKUP_SNAPSHOTS,
  describeFailure,
  HoldfastError,
  levelOf,
  nameText,
  replacedText,
  type Snapshot,
  type VolumeNumber,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { attributeWarning } from '../attribute-warning.ts';
import type { OnThisHost } from '../block/image-files.ts';
import { openSnapshotFiles } from '../block/snapshot-source.ts';
import { fillOrGoOn } from '../fill-volume.ts';
import { overQuotaText } from '../restore/beyond-quota.ts';
import { tellingOfLock } from '../restore/lock-wait.ts';
import { marksOfOne, type RestoreMarks } from '../restore/marks.ts';
import { type PolicyOfThen, policyOfThen } from '../restore/policy.ts';
import { nameTaken, restoreOver } from '../restore/restore-over.ts';
import { type TakeSnapshot, withBackupSnapshot } from '../snapshot-hold.ts';
import {
  decodeRecord,
  encodeRecord,
  RECORD_BYTES_MAX,
  RECORD_PATH,
  type VolumeInBackup,
} from '../volume-record.ts';
import { whyStopped } from '../why-stopped.ts';
import { belowRoot, type ExpectedWork } from '../work-done.ts';
import { changedSource } from './change.ts';
import { BASE_TAG, backupHost, lineageTags, type NamedBackup, volumeNumberOf } from './lineage.ts';
import { noteProjectsOf, projectTags } from './project-tags.ts';

/** What long work tells while it goes on. */
export interface WorkReport<Counts> {
  readonly onExpected: (expected: ExpectedWork) => void;
  readonly onProgress: (counts: Counts) => void;
  /** A warning that is about no entry. */
  readonly onNotice?: (text: string) => void;
  readonly onWarning: (path: string, text: string) => void;
  readonly signal: AbortSignal;
}

/** The path under which a volume appears in backups. */
export function volumePath(name: string): string {
  return `/volumes/${name}`;
}

/** What a backup is taken of. */
export interface BackupRequest {
  readonly volume: string;
  /** Only this volume is meant, and no other that has the name by now. */
  readonly number?: VolumeNumber;
  /** A snapshot that exists; one of now is made and removed without it. */
  readonly name?: string;
  /** Only the snapshot of this generation is meant, and no other that has the name by now. */
  readonly generation?: number;
  readonly tags: readonly string[];
  /** Reads everything, whatever an earlier backup has. */
  readonly isForced: boolean;
  readonly lockWaitMs: number;
  /** Takes the snapshot of now, with something before and after it. */
  readonly take?: TakeSnapshot;
  /** Awaited before the backup is there; what it throws prevents it. */
  readonly beforeSnapshot?: () => Promise<void>;
}

/** A backup of a volume, and what the volume held then. */
export interface VolumeBackup extends BackupResult {
  /** Its name may be another volume's by now. */
  readonly volume: VolumeNumber;
  readonly usedBytes: number;
  readonly usedInodes: number;
}

/** Hexadecimal digits of what names the stage of a restore. */
const STAGE_ID_DIGITS = 16;

/** Says which snapshot a backup was made of, when it had a name. */
export function snapshotTag(name: string): string {
  return `snapshot=${name}`;
}

function baseTag({ number }: VolumeRecord, { generation }: Snapshot): string {
  return `holdfast-base=${number}/${generation}`;
}

/** The generation of the snapshot that an earlier backup of the volume was made of. */
function baseOf(parent: BackupSnapshot | undefined, { number }: VolumeRecord): number | undefined {
  for (const tag of parent?.tags ?? []) {
    const [, volume, generation] = BASE_TAG.exec(tag) ?? [];
    if (Number(volume) === number) return Number(generation);
  }
  return undefined;
}

/**
 * Backs a volume up as it was at a snapshot. The time of the backup is that of the snapshot, its
 * host is the cluster: it does not matter which peer runs it. NOT_FOUND.
 */
export async function backupVolume(
  client: ClusterClient,
  repository: Repository,
  { volume, number, name, tags, isForced, lockWaitMs, take, ...more }: BackupRequest,
  report: WorkReport<BackupCounts> & Pick<BackupOptions, 'onDamage'>,
): Promise<VolumeBackup> {
  const { onExpected, onDamage, onProgress, signal } = report;
  const { generation, beforeSnapshot } = more;
  const record = await client.volumes.get(volume);
  if (record === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${volume}'`);
  if (number !== undefined && record.number !== number)
    throw new HoldfastError('NOT_FOUND', replacedText(volume));
  if (record.restore !== undefined && record.restore.state !== 'done')
    throw new HoldfastError(
      'CONFLICT',
      `volume '${volume}' is not filled yet; back it up when it is`,
      { detail: { incomplete: true } },
    );
  const { clusterId } = client.cluster.map;
  const { id } = repository.config;
  const of = {
    volume: record,
    repository: id,
    ...(name !== undefined && { name }),
    ...(take !== undefined && { take }),
  };
  try {
    return await withBackupSnapshot(client, of, async ({ snapshot, root, holdBase }) => {
      if (snapshot.generation !== (generation ?? snapshot.generation))
        throw new HoldfastError('NOT_FOUND', `snapshot '${name}' was replaced meanwhile`);
      await using files = await openSnapshotFiles(client, { volume: record, root, signal });
      const { usedBytes } = snapshot;
      const usedInodes = (await files.usedInodes?.()) ?? snapshot.usedInodes;
      const source = async (parent: BackupSnapshot | undefined): Promise<TreeSource> => {
        const base = await holdBase(baseOf(parent, record));
        const of = { volume: record, files, base, snapshot, signal };
        const changed = await changedSource(client, of);
        if (changed === undefined) onExpected({ bytes: usedBytes, files: belowRoot(usedInodes) });
        return changed ?? files.source;
      };
      const result = await backup(repository, {
        source,
        ...(isForced && { parent: null }),
        isOfSource: (earlier) => volumeNumberOf(earlier) === record.number,
        path: volumePath(volume),
        hostname: backupHost(clusterId),
        tags: [
          `volume=${volume}`,
          ...(name === undefined || name.startsWith(BACKUP_SNAPSHOTS) ? [] : [snapshotTag(name)]),
          baseTag(record, snapshot),
          ...lineageTags(record),
          ...new Set([...projectTags(record), ...tags]),
        ],
        timeNs: snapshot.timeNs,
        extra: [{ path: RECORD_PATH, content: encodeRecord(record, { usedBytes, usedInodes }) }],
        lockWaitMs,
        signal,
        ...(onDamage !== undefined && { onDamage }),
        onProgress,
        ...(beforeSnapshot === undefined ? {} : { beforeSnapshot }),
      });
      return { ...result, volume: record.number, usedBytes, usedInodes };
    });
  } catch (error) {
    throw whyStopped(error, signal);
  }
}

/** What is restored. */
export interface RestoreRequest extends OnThisHost {
  readonly snapshot: BackupSnapshot & NamedBackup;
  /** A path below the volume's root; all without it. */
  readonly path?: string;
  /** Set when `path` leads to no directory: the name that the entry gets, latin1. Only that name has to be free. */
  readonly entryName?: string;
  /** What becomes of what is there; without it nothing may be. */
  readonly overwrite?: Overwrite;
  /** Removes what the backup does not have. */
  readonly isExact: boolean;
  /** Which entries; paths count from what is restored. */
  readonly filter?: PathFilter;
  /** Leaves out entries that are damaged in the repository, with a warning each. */
  readonly skipsDamaged?: boolean;
  /** See RestoreOptions. */
  readonly ignoresLocks?: boolean;
  readonly lockWaitMs: number;
}

/** A backup that was looked into: what restoring it needs. */
export interface BackupContent {
  readonly record: VolumeInBackup | undefined;
  /** From the snapshot's root. */
  readonly path: string;
}

/** Looks what a backup says of its volume, and where in it the content is. CORRUPT. */
export async function lookInto(
  repository: Repository,
  { snapshot, path = '' }: RestoreRequest,
  signal: AbortSignal,
): Promise<BackupContent> {
  const content = await SnapshotContent.open(repository, snapshot, signal);
  const bytes = await content.file(`/${RECORD_PATH}`, RECORD_BYTES_MAX);
  const then = bytes === undefined ? undefined : decodeRecord(bytes);
  const record = then && { ...then, name: snapshot.presentName ?? then.name };
  // One path: what lies there is meant, not the directories that lead to it. restic leaves these out
  // of the tree for paths that were relative.
  const [only] = snapshot.paths.length === 1 ? snapshot.paths : [];
  const isThere = only !== undefined && (await content.find(only)) !== undefined;
  const whole = isThere ? only : '/';
  const wanted = path.split('/').filter((part) => part !== '' && part !== '.');
  return { record, path: [whole.replace(/\/$/, ''), ...wanted].join('/') || '/' };
}

/** What a backup says that its volume held. */
export async function heldIn(
  repository: Repository,
  snapshot: BackupSnapshot,
  signal: AbortSignal,
): Promise<{ readonly files: number; readonly bytes: number }> {
  const content = await SnapshotContent.open(repository, snapshot, signal);
  const bytes = await content.file(`/${RECORD_PATH}`, RECORD_BYTES_MAX);
  const { usedInodes, usedBytes } = bytes === undefined ? {} : decodeRecord(bytes);
  return { files: usedInodes ?? 0, bytes: usedBytes ?? 0 };
}

/** Restores what was found into a sink. */
export async function restoreInto(
  repository: Repository,
  sink: TreeSink,
  {
    request,
    found,
    isNewRoot = false,
    canBeUndone = false,
  }: {
    readonly request: RestoreRequest;
    readonly found: BackupContent;
    readonly isNewRoot?: boolean;
    readonly canBeUndone?: boolean;
  },
  { onExpected, onProgress, onWarning, onNotice, signal }: WorkReport<RestoreCounts>,
): Promise<RestoreCounts> {
  const { usedBytes: bytes, usedInodes: files } = found.record ?? {};
  const isWhole = request.path === undefined && request.filter === undefined;
  if (isWhole && bytes !== undefined)
    onExpected({ bytes, ...(files === undefined ? {} : { files: belowRoot(files) }) });
  const { snapshot, lockWaitMs, overwrite, isExact, filter, skipsDamaged = false } = request;
  const onProblem = (entry: string, error: unknown): void => {
    if (!(error instanceof HoldfastError) || error.code !== 'CORRUPT') throw error;
    onWarning(entry, `is left out: ${error.message}`);
  };
  const rules = {
    isExact,
    entryName: request.entryName,
    ignoresLocks: request.ignoresLocks === true,
    ...(overwrite !== undefined && { overwrite }),
    ...(filter !== undefined && { filter }),
    ...(skipsDamaged && { onProblem }),
  };
  const isDryRun = sink instanceof DrySink;
  const what = { snapshot, sink, path: found.path, isNewRoot, canBeUndone, isDryRun };
  const onUnlocked = (): void =>
    onNotice?.(
      'the repository is full or may only be read, so it could not be locked: do not prune it until the restore has ended',
    );
  const options = { ...what, ...rules, signal, onProgress, onUnlocked };
  return tellingOfLock(lockWaitMs, onNotice, (waitMs) =>
    restore(repository, { ...options, lockWaitMs: waitMs }),
  );
}

/** The same for every attempt to restore the same: what one of them did is of use to the next. */
function stageIdOf(
  { snapshot, filter, entryName }: RestoreRequest,
  { path }: BackupContent,
): string {
  const named = entryName === undefined ? [] : [entryName];
  const what = JSON.stringify([snapshot.id, path, filter?.texts ?? {}, ...named]);
  return createHash('sha256').update(what).digest('hex').slice(0, STAGE_ID_DIGITS);
}

/** What was restored into a volume, and which policy came along: of one that was made. */
export interface RestoredVolume {
  readonly counts: RestoreCounts;
  readonly policy?: PolicyOfThen;
}

/**
 * Restores into a new or empty volume, all or nothing; a volume that is made gets the policy of then.
 * What an attempt that was killed or stopped, or lost the cluster or the store, has done is gone on
 * with; the counts are of this one. CONFLICT when the volume is not empty.
 */
export async function restoreToVolume(
  client: ClusterClient,
  repository: Repository,
  request: RestoreRequest & {
    readonly name: string;
    readonly policy: Partial<VolumePolicy>;
    /** Without it a volume that is made gets the defaults where nothing is asked. */
    readonly withPolicy: boolean;
    /** The volume is new, or an earlier attempt has made it. */
    readonly isForNew: boolean;
  },
  report: WorkReport<RestoreCounts>,
): Promise<RestoredVolume> {
  const { name, policy, isForNew, mounts } = request;
  try {
    const found = await lookInto(repository, request, report.signal);
    const isMade = isForNew || (await client.volumes.get(name)) === undefined;
    const ofThen =
      isMade && request.withPolicy
        ? await policyOfThen(client, { ...found, name }, policy)
        : undefined;
    const policyIfNew = ofThen?.policy ?? {};
    const backupIn = async (stage: string): Promise<string | undefined> => {
      const all = await listSnapshots(repository, report.signal, () => {});
      const begun = all.find((snapshot) =>
        stage.includes(stageIdOf({ ...request, snapshot }, found)),
      );
      return begun?.id.slice(0, 8);
    };
    const stageId = stageIdOf(request, found);
    const fill = { name, policy, policyIfNew, isForNew, stageId, backupIn, mounts };
    const counts = await fillOrGoOn(client, fill, report, (sink) =>
      restoreInto(repository, sink, { request, found, isNewRoot: true }, report),
    );
    await noteIfWhole(client, name, { ...request, found }, counts, report);
    return { counts: counts ?? noneRestored(), ...(ofThen !== undefined && { policy: ofThen }) };
  } catch (error) {
    throw whyStopped(error, report.signal);
  }
}

/**
 * Restores into a volume as it is, or a place in it; what it was before is kept as a snapshot. Done again
 * after it was stopped it goes on: what is complete is passed over. NOT_FOUND, CONFLICT.
 */
export async function restoreIntoVolume(
  client: ClusterClient,
  repository: Repository,
  request: RestoreRequest & {
    readonly volume: string;
    readonly names: readonly string[];
    readonly force: boolean;
    /** Of its group, whose restore finishes them. */
    readonly marks?: RestoreMarks;
  },
  report: WorkReport<RestoreCounts>,
): Promise<{ readonly counts: RestoreCounts; readonly kept: string }> {
  const { volume, names, entryName, force, mounts, overwrite } = request;
  const { finish, ...marking } = request.marks ?? marksOfOne(client, request);
  const mayOverwrite = overwrite !== undefined;
  const over = { volume, names, entryName, force, mounts, mayOverwrite, ...marking };
  try {
    const found = await lookInto(repository, request, report.signal);
    const { result, kept } = await restoreOver(client, over, report, (sink, isNewRoot) =>
      restoreInto(repository, sink, { request, found, isNewRoot, canBeUndone: true }, report),
    );
    if (request.marks === undefined) await finish();
    const isReplaced = request.isExact && ['if-changed', 'always'].includes(overwrite ?? '');
    if (isReplaced && names.length === 0)
      await noteIfWhole(client, volume, { ...request, found }, result, report);
    return { counts: result, kept };
  } catch (error) {
    throw whyStopped(error, report.signal);
  }
}

/** Restores into a directory of this host, and waits until it is on disk. CONFLICT when it is not empty, unless `overwrite` is said. */
export async function restoreToDirectory(
  repository: Repository,
  request: RestoreRequest & { readonly directory: string },
  report: WorkReport<RestoreCounts>,
): Promise<RestoreCounts> {
  const directory = resolve(request.directory);
  const there = await readdir(directory, 'latin1').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw new HoldfastError('BAD_REQUEST', `cannot restore to ${directory}: ${error.message}`);
  });
  const { entryName, overwrite } = request;
  if (entryName !== undefined && there?.includes(entryName) && overwrite === undefined)
    throw nameTaken(join(directory, nameText(entryName)));
  if (entryName === undefined && there !== undefined && there.length > 0 && overwrite === undefined)
    throw new HoldfastError(
      'CONFLICT',
      `${directory} is not empty; --overwrite replaces what has the same names, and goes on with a restore that was interrupted`,
    );
  let handle: FileHandle | undefined;
  const sink: TreeSink = {
    async root() {
      const onProblem = attributeWarning(report.onWarning);
      const root = await new DirectorySink(directory, onProblem, { syncsFiles: true }).root();
      // Now: the mode that it gets in the end may forbid this.
      handle ??= await open(directory, 'r');
      return root;
    },
  };
  try {
    const found = await lookInto(repository, request, report.signal);
    const isNewRoot = there === undefined;
    const counts = await restoreInto(repository, sink, { request, found, isNewRoot }, report);
    if (handle !== undefined) await syncFileSystem(handle.fd);
    return counts;
  } catch (error) {
    throw whyStopped(error, report.signal);
  } finally {
    await handle?.close();
  }
}

/** Has a volume's next backups say which one they continue. If that fails, `latest` will ask which volume is meant. */
async function noteIfWhole(
  client: ClusterClient,
  name: string,
  { snapshot, path, filter, found }: RestoreRequest & { readonly found: BackupContent },
  counts: RestoreCounts | undefined,
  { onNotice, signal }: WorkReport<RestoreCounts>,
): Promise<void> {
  const { volumes, cluster } = client;
  const isWhole = path === undefined && filter === undefined && !counts?.problems;
  if (!isWhole || levelOf(cluster.map) < 3) return;
  try {
    const volume = await volumes.byName(name, signal);
    const over = overQuotaText(volume, found.record);
    if (over !== undefined) onNotice?.(over);
    await client.call(
      'registry.restore-done',
      { volume: volume.number, backupId: snapshot.id },
      signal,
    );
    await noteProjectsOf(client, name, snapshot, signal);
  } catch (error) {
    onNotice?.(`the cluster has not noted which backup '${name}' has: ${describeFailure(error)}`);
  }
}
