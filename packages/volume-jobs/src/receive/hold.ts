/**
 * Makes sure that a receive which was killed can be undone. Before anything is changed, a snapshot is taken.
 * Its name is `holdfast-receive-`, the generation of the base (0: none), and random digits; its origin says
 * what is to be received. It is removed when the receive ends. A receive that is at work has a lock on the
 * volume's root. So where there is such a snapshot and no lock, the receive was killed: what it has written
 * does not count, and the volume goes back to the snapshot.
 *
 * A receive of a change seals the volume. But people can write to it once that has died, or before feature level 3. So a receive is undone only while the root has its
 * hidden directory, and whatever may be their work is kept as a snapshot.
 */
import { randomBytes } from 'node:crypto';
import type { ClusterClient } from '@holdfast/client';
import {
  HoldfastError,
  type InodeDifference,
  RECEIVE_SNAPSHOTS,
  RECEIVES_AT,
  ROLLBACK_SNAPSHOTS,
  SEALED_AT,
  type Snapshot,
  STAGE_COMPLETE,
  STAGE_PREFIX,
  type VolumeRecord,
} from '@holdfast/protocol';
import { expiryOf } from '@holdfast/schedule';
import { presentName } from '../present-name.ts';
import { hasContent, isIncomplete, presentOf, setLock, snapshotRoot } from '../snapshot-hold.ts';

const FORM = /^holdfast-receive-(\d+)-[0-9a-f]{10}$/;

type Warn = (path: string, text: string) => void;

/** A receive into a volume that nobody else is at. */
export class ReceiveHold {
  readonly #client: ClusterClient;
  readonly #volume: VolumeRecord;
  readonly #warn: Warn;
  /** The generation at which this receive last rolled the volume back itself. */
  #wentBackAt = Number.POSITIVE_INFINITY;

  constructor(client: ClusterClient, volume: VolumeRecord, warn: Warn) {
    this.#warn = warn;
    this.#client = client;
    this.#volume = volume;
  }

  /** Has the changes of all others refused until the receive ends. The next snapshot has what they have written before. */
  async seal(): Promise<void> {
    const lock = { start: SEALED_AT, type: 'write' } as const;
    await setLock(this.#client.fileSystem(), presentOf(this.#volume), lock);
  }

  /** Takes the snapshot to go back to. */
  async mark(base: Snapshot | undefined, origin: string): Promise<Snapshot> {
    const name = `${RECEIVE_SNAPSHOTS}${base?.generation ?? 0}-${randomBytes(5).toString('hex')}`;
    return this.#client.snapshots.create(this.#volume, name, { origin, byFiller: true });
  }

  /**
   * Takes the snapshot of what was received. SESSION_EXPIRED when a later receive may have changed the volume first,
   * ROLLED_BACK when a rollback has.
   */
  async complete(mark: Snapshot, name: string, origin: string): Promise<Snapshot> {
    const { snapshots } = this.#client;
    const snapshot = await snapshots.create(this.#volume, name, { origin });
    const disturbance = await this.#disturbance(mark, snapshot);
    if (disturbance !== undefined) {
      await snapshots.remove(this.#volume, name);
      throw disturbance;
    }
    await this.unmark(mark).catch(() => {}); // what cannot be removed now, the next one removes
    return snapshot;
  }

  /** Why a snapshot may show something else than what was received since the mark. */
  async #disturbance(mark: Snapshot, taken: Snapshot): Promise<HoldfastError | undefined> {
    // A later receive and a rollback both use up a generation.
    if (taken.generation === mark.generation + 1) return undefined;
    const all = await this.#client.snapshots.list(this.#volume);
    // Before a later receive changes anything, it removes this mark.
    if (all.every(({ name }) => name !== mark.name)) return new HoldfastError('SESSION_EXPIRED');
    const earlier = all.filter(({ generation }) => generation < taken.generation);
    return this.#rollbackIn(earlier, mark);
  }

  /** ROLLED_BACK when somebody has rolled the volume back before the hidden directory was there to prevent it. */
  async refuseRolledBack(mark: Snapshot): Promise<void> {
    const error = await this.#rollbackIn(await this.#client.snapshots.list(this.#volume), mark);
    if (error !== undefined) throw error;
  }

  /** The error to fail with, if one of these snapshots tells of somebody else's rollback during the receive. */
  async #rollbackIn(
    snapshots: readonly Snapshot[],
    mark: Snapshot,
  ): Promise<HoldfastError | undefined> {
    // A forced receive takes its mark some time after it has gone back to the base.
    const start = Math.min(mark.generation, this.#wentBackAt);
    const since = snapshots.filter(({ generation }) => generation > start);
    if (!since.some(({ name }) => name.startsWith(ROLLBACK_SNAPSHOTS))) return undefined;
    await this.#hearOfRollback();
    return new HoldfastError(
      'ROLLED_BACK',
      `volume '${await presentName(this.#client, this.#volume)}' was rolled back during the receive; receive the stream again`,
    );
  }

  /** The receive is done, or it never changed anything. */
  async unmark(mark: Snapshot): Promise<void> {
    await this.#client.snapshots.remove(this.#volume, mark.name);
  }

  /**
   * Shows the volume as it was before a receive. It goes back to the base where it can, since that snapshot
   * stays, and the volume then needs no flattening. If others may have written to it, the state until now is kept as
   * a snapshot, with a warning. `own`: the inodes that the receive has written, where they are known.
   * CONFLICT while another receive is at work.
   */
  async undo(mark: Snapshot, own?: ReadonlySet<number>): Promise<void> {
    // The lock may have ended with the session. If a later receive has undone this one, the volume is not ours any more.
    await lockForReceive(this.#client, this.#volume);
    const all = await this.#client.snapshots.list(this.#volume);
    if (all.every(({ name }) => name !== mark.name)) return;
    // Its snapshot may have been taken although that failed. The next receive would then find nothing to do.
    for (const one of all)
      if (one.origin === mark.origin && one.generation > mark.generation && !isReceiveMark(one))
        await this.#client.snapshots.remove(this.#volume, one.name);
    // Somebody's rollback has taken away what was received, and must not be undone.
    if ((await this.#rollbackIn(all, mark)) !== undefined && !(await this.#needsUndo()))
      return this.unmark(mark);
    const base = Number(FORM.exec(mark.name)?.[1]);
    const to = all.find(({ generation }) => generation === base) ?? mark;
    const kept = await this.goBack(to.name, true);
    const name = await presentName(this.#client, this.#volume);
    if (await this.#mayHaveOthersWork(kept, mark, own))
      this.#warn(
        name,
        `a receive that did not end was undone; what the volume had until now is kept as ${name}@${kept.name}${untilText(kept.name)}: remove that if nobody else has written to it`,
      );
    else await this.#client.snapshots.remove(this.#volume, kept.name);
    await this.unmark(mark);
  }

  async #mayHaveOthersWork(
    kept: Snapshot,
    mark: Snapshot,
    own: ReadonlySet<number> | undefined,
  ): Promise<boolean> {
    if (own === undefined) {
      const fileSystem = this.#client.fileSystem();
      const root = await snapshotRoot(fileSystem, presentOf(this.#volume), kept.name);
      return hasContent(fileSystem, root);
    }
    const isOthers = (change: InodeDifference): boolean =>
      change.kind !== 'removed' && !own.has(change.ino) && isRealChange(change);
    const span = { from: mark.generation, to: kept.generation };
    for await (const page of this.#client.snapshots.changes(this.#volume, span))
      if (page.some(isOthers)) return true;
    return false;
  }

  /** Whether a receive has left something that a rollback should take away. */
  async #needsUndo(): Promise<boolean> {
    if (!(await isIncomplete(this.#client.fileSystem(), presentOf(this.#volume)))) return false;
    return !(await this.#hasWorkBesideStage());
  }

  /** Whether files lie beside a stage that is not complete. The receive has moved none up yet, so they are somebody else's. */
  async #hasWorkBesideStage(): Promise<boolean> {
    const context = { uid: 0, gid: 0, pid: 0, requestId: 0 };
    const root = presentOf(this.#volume);
    // A stage is older than all beside it.
    const { entries } = await this.#client.fileSystem().readDirectory(root, 0, 2, context);
    const [first = '', second] = entries.map(({ name }) => name);
    return (
      first.startsWith(STAGE_PREFIX) && !first.endsWith(STAGE_COMPLETE) && second !== undefined
    );
  }

  /** Rolls the volume back; answers what keeps the state until now. CONFLICT while hosts use it and it is not forced. */
  async goBack(name: string, force: boolean): Promise<Snapshot> {
    const kept = await this.#client.snapshots.rollBack(this.#volume, name, {
      force,
      byFiller: true,
    });
    this.#wentBackAt = kept.generation;
    await this.#hearOfRollback();
    return kept;
  }

  /** The session hears of a rollback by a look, and may change the volume from then on. */
  async #hearOfRollback(): Promise<void> {
    const context = { uid: 0, gid: 0, pid: 0, requestId: 0 };
    await this.#client.fileSystem().getAttributes(presentOf(this.#volume), context);
  }

  /** Puts the volume back, or ends what is done, where an earlier receive was killed. */
  async recover(): Promise<void> {
    const all = await this.#client.snapshots.list(this.#volume);
    for (const mark of all.filter(({ name }) => FORM.test(name))) {
      const isDone = all.some((one) => one.origin === mark.origin && !isReceiveMark(one));
      if (!isDone && (await this.#needsUndo())) await this.undo(mark);
      else await this.unmark(mark);
    }
  }
}

/** For people, behind the name of a safety snapshot: when it expires, if it does. */
export function untilText(name: string): string {
  const at = expiryOf({ name });
  return at === undefined ? '' : ` until ${at}, or for good with 'holdfast snapshot keep'`;
}

/** Whether a snapshot is one to go back to, and no content that was received. */
export function isReceiveMark({ name }: Snapshot): boolean {
  return FORM.test(name);
}

/** CONFLICT when another receive has the lock. */
async function lockForReceive(client: ClusterClient, volume: VolumeRecord): Promise<void> {
  const fileSystem = client.fileSystem();
  const root = presentOf(volume);
  await setLock(fileSystem, root, { start: RECEIVES_AT, type: 'write' }).catch((error: unknown) => {
    if (!(error instanceof HoldfastError) || error.code !== 'EAGAIN') throw error;
    throw new HoldfastError(
      'CONFLICT',
      `another command receives into volume '${volume.name}'; if it was killed, try again in 10 seconds`,
      { cause: error },
    );
  });
}

/** Runs a receive with nobody else at one into the same volume. CONFLICT. */
export async function withReceiveHold<T>(
  client: ClusterClient,
  volume: VolumeRecord,
  warn: Warn,
  task: (hold: ReceiveHold) => Promise<T>,
): Promise<T> {
  const fileSystem = client.fileSystem();
  const root = presentOf(volume);
  await lockForReceive(client, volume);
  try {
    return await task(new ReceiveHold(client, volume, warn));
  } finally {
    for (const start of [SEALED_AT, RECEIVES_AT])
      await setLock(fileSystem, root, { start, type: 'unlock' }).catch(() => {});
  }
}

/** Whether a user has changed the volume between the snapshots of two generations, or since one. ESTALE. */
export async function isChangedSince(
  client: ClusterClient,
  volume: VolumeRecord,
  span: { readonly from: number; readonly to: number | undefined },
  signal?: AbortSignal,
): Promise<boolean> {
  for await (const page of client.snapshots.changes(volume, span, signal))
    if (page.some(isRealChange)) return true;
  return false;
}

/**
 * Whether a user changed the inode. Reading a file does not count, nor does the cluster moving a small file out of
 * its metadata.
 */
export function isRealChange(change: InodeDifference): boolean {
  if (change.kind !== 'changed') return true;
  const { before, after } = change;
  const fields = ['mode', 'uid', 'gid', 'nlink', 'size', 'mtimeNs', 'ctimeNs'] as const;
  return fields.some((field) => before[field] !== after[field]);
}
