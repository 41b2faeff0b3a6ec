/**
 * A round changes a standby's copies one after the other. So they show one instant of the primary only between two rounds, and
 * only then may they be snapshotted as a group.
 */
import {
  HoldfastError,
  MIRROR_SNAPSHOTS,
  type MirrorRecord,
  RECEIVE_SNAPSHOTS,
  type Snapshot,
  type VolumeRecord,
} from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';

/** Milliseconds by which the next round is put off for a group that waits. Schedules try every second. */
const GAP_MS = 5_000;

/** A copy, with its snapshots as they are now. */
export interface ListedCopy {
  readonly snapshots: readonly Pick<Snapshot, 'name' | 'generation'>[];
  /** The generation of the group's snapshot, once it is taken. */
  readonly taken?: number | undefined;
}

/** Whether all copies are at the same round, and no receive has begun since. A receive marks its start with a snapshot. Pure. */
export function isAtOneRound(copies: readonly ListedCopy[]): boolean {
  const rounds = copies.map(({ snapshots, taken = Number.POSITIVE_INFINITY }) => {
    const last = snapshots.findLast(
      ({ name }) => name.startsWith(MIRROR_SNAPSHOTS) || name.startsWith(RECEIVE_SNAPSHOTS),
    );
    return last?.name.startsWith(MIRROR_SNAPSHOTS) && last.generation < taken && last.name;
  });
  return rounds.every((round) => round && round === rounds[0]);
}

/** CONFLICT, recognized by `isIncompleteError`. */
export function midRoundError(): HoldfastError {
  return new HoldfastError(
    'CONFLICT',
    "the copies are in the middle of a round of their mirror, and do not show one instant; try again when it has ended ('holdfast mirror ls')",
    { detail: { incomplete: true } },
  );
}

/** What {@link BetweenRounds} works with. */
interface Parts {
  readonly mirrors: () => readonly MirrorRecord[];
  readonly list: (volume: VolumeRecord) => Promise<readonly Snapshot[]>;
}

/** Lets groups have their turn, also where one round follows another without a break. On the leader of the system shard. */
export class BetweenRounds {
  readonly #parts: Parts;
  /** When a group last found each mirror in a round, as `performance.now()`. */
  readonly #refusedMs = new Map<string, number>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Whether the copies among these volumes are between two rounds, and have been since `snapshot`. Throws an outage. */
  async holds(
    members: readonly { readonly record: VolumeRecord; readonly snapshot?: Snapshot }[],
  ): Promise<boolean> {
    const { mirrors, list } = this.#parts;
    const copies = members.filter(({ record }) => record.isStandby === true);
    const answers = mirrors().map(async ({ name, role, volumes }) => {
      const own = copies.filter(({ record }) => volumes.includes(record.name));
      // A demoted primary's volumes are read-only too, but no round changes them.
      if (own.length < 2 || role === 'demoted') return true;
      const listed = own.map(async ({ record, snapshot }) => ({
        snapshots: await list(record),
        taken: snapshot?.generation,
      }));
      if (isAtOneRound(await Promise.all(listed))) return true;
      this.#refusedMs.set(name, performance.now());
      return false;
    });
    return !(await Promise.all(answers)).includes(false);
  }

  /** Is awaited at the end of a round. Takes a moment if a group waits for that. */
  async yieldTo(mirror: string, signal: AbortSignal): Promise<void> {
    const refusedMs = this.#refusedMs.get(mirror);
    this.#refusedMs.delete(mirror);
    if (refusedMs !== undefined && performance.now() - refusedMs < GAP_MS)
      await pause(GAP_MS, signal);
  }
}
