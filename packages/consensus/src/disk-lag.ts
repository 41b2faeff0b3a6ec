/**
 * Notices a leader whose disk is far behind those of its followers. It applies only what it has written itself, so the whole shard
 * waits for that disk. Its heartbeats need no disk, so nobody would elect another.
 */
import type { GroupStatus } from '@holdfast/raft';

/** Of one replica. */
export class DiskLag {
  readonly #ticksMax: number;
  /** An entry that the others have committed by themselves, and the ticks since then. */
  #index = 0;
  #ticks = 0;
  #tries = 0;

  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax;
  }

  /** For each tick in which the leader waits for its disk. Returns the voter that should lead in its place, if one should. */
  tick({ commit, persisted, followers, membership, transferTo }: GroupStatus): number | undefined {
    if (persisted >= this.#index) {
      this.#index = commit;
      this.#ticks = 0;
    }
    if (++this.#ticks <= this.#ticksMax || transferTo !== 0) return undefined;
    const voters = followers.filter(
      ({ id, isActive, match }) =>
        isActive && match >= this.#index && membership.voters.includes(id),
    );
    // An election needs a majority that can write down its votes.
    if (voters.length <= membership.voters.length / 2) return undefined;
    // In turn: one whose state is lost or not checked yet does not take over, and does not say so.
    return voters[this.#tries++ % voters.length]?.id;
  }
}
