/**
 * Makes sure that a receive which was killed can be undone. Before anything is changed, a snapshot is taken.
 * Its name is `holdfast-receive-`, the generation of the base (0: none), and random digits; its origin says
 * what is to be received. It is removed when the receive ends. A receive that is at work has a lock on the
 * volume's root. So where there is such a snapshot and no lock, the receive was killed: what it has written
 * does not count, and the volume goes back to the snapshot. That holds only while the root has the receive's
 * hidden directory. Without it the volume is open to all, and what it shows may be somebody's work.
 */
import { randomBytes } from 'node:crypto';
import type { ClusterClient } from '@holdfast/client';
import {
  HoldfastError,
  RECEIVE_SNAPSHOTS,
  RECEIVES_AT,
  type Snapshot,
  type VolumeRecord,
} from '@holdfast/protocol';
import { isHalfFilled, presentOf, setLock } from '../snapshot-hold.ts';

const FORM = /^holdfast-receive-(\d+)-[0-9a-f]{10}$/;

/** A receive into a volume that nobody else is at. */
export class ReceiveHold {
  readonly #client: ClusterClient;
  readonly #volume: VolumeRecord;

  constructor(client: ClusterClient, volume: VolumeRecord) {
    this.#client = client;
    this.#volume = volume;
  }

  /** Takes the snapshot to go back to. */
  async mark(base: Snapshot | undefined, origin: string): Promise<Snapshot> {
    const name = `${RECEIVE_SNAPSHOTS}${base?.generation ?? 0}-${randomBytes(5).toString('hex')}`;
    return this.#client.snapshots.create(this.#volume.name, name, { origin, byFiller: true });
  }

  /** The receive is done, or it never changed anything. */
  async unmark(mark: Snapshot): Promise<void> {
    await this.#client.snapshots.remove(this.#volume.name, mark.name);
  }

  /**
   * Shows the volume as it was before a receive. It goes back to the base where it can: going back to the
   * same snapshot again and again costs no depth. EINVAL, ENOSPC when it was rolled back too often.
   */
  async undo(mark: Snapshot): Promise<void> {
    const all = await this.#client.snapshots.list(this.#volume.name);
    const base = Number(FORM.exec(mark.name)?.[1]);
    const to = all.find(({ generation }) => generation === base) ?? mark;
    const { name: kept } = await this.goBack(to.name, true);
    // Half of something: of no use to anybody.
    await this.#client.snapshots.remove(this.#volume.name, kept);
    await this.unmark(mark);
  }

  /** Rolls the volume back; answers what keeps the state until now. CONFLICT while hosts use it and it is not forced. */
  async goBack(name: string, force: boolean): Promise<Snapshot> {
    const kept = await this.#client.snapshots.rollBack(this.#volume.name, name, {
      force,
      byFiller: true,
    });
    const context = { uid: 0, gid: 0, pid: 0, requestId: 0 };
    // The session hears of the rollback by a look, and may change the volume from then on.
    await this.#client.fileSystem().getAttributes(presentOf(this.#volume), context);
    return kept;
  }

  /** Puts the volume back, or ends what is done, where an earlier receive was killed. */
  async recover(): Promise<void> {
    const all = await this.#client.snapshots.list(this.#volume.name);
    for (const mark of all.filter(({ name }) => FORM.test(name))) {
      const isDone = all.some(({ name, origin }) => origin === mark.origin && name !== mark.name);
      const isHalf =
        !isDone && (await isHalfFilled(this.#client.fileSystem(), presentOf(this.#volume)));
      if (isHalf) await this.undo(mark);
      else await this.unmark(mark);
    }
  }
}

/** Whether a snapshot is one to go back to, and no content that was received. */
export function isReceiveMark({ name }: Snapshot): boolean {
  return FORM.test(name);
}

/** Runs a receive with nobody else at one into the same volume. CONFLICT. */
export async function withReceiveHold<T>(
  client: ClusterClient,
  volume: VolumeRecord,
  task: (hold: ReceiveHold) => Promise<T>,
): Promise<T> {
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
  try {
    return await task(new ReceiveHold(client, volume));
  } finally {
    await setLock(fileSystem, root, { start: RECEIVES_AT, type: 'unlock' }).catch(() => {});
  }
}
