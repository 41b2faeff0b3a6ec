/** Runs one operation in each of several volumes, while none of them changes. See docs/decisions/0052-groups.md. */
import {
  HoldfastError,
  type Operation,
  type OperationAnswer,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { PauseInShard, PauseStep } from '@holdfast/shard/calls/shard-calls';

/** How often a group is tried before a lost pause is the caller's error. */
const TRIES = 3;

/** A volume of a group, and what is to be done to it. */
export interface GroupMember {
  readonly record: VolumeRecord;
  readonly operation: Operation;
}

/** One try of a group. Call the methods in their order, and {@link cancel} in any case. */
export class GroupPause {
  readonly #call: PauseInShard;
  readonly #timeNs: bigint;
  readonly #members: readonly GroupMember[];

  /** `timeNs`: the time of all operations, which tells this try from others. */
  constructor(call: PauseInShard, timeNs: bigint, members: readonly GroupMember[]) {
    this.#call = call;
    this.#timeNs = timeNs;
    this.#members = members;
  }

  /** Recalls delegations, while changes go on. Throws what a shard would say to its operation. */
  async prepare(): Promise<void> {
    allOf(await this.#each(({ operation }) => ({ step: 'prepare', operation })));
  }

  /** When this resolves, no volume changes. Throws as {@link prepare}, or that a pause is lost. */
  async hold(): Promise<void> {
    allOf(await this.#each(({ operation }) => ({ step: 'hold', operation })));
  }

  /** Runs the operation of each volume whose pause has held all the time, and lets its changes go on. */
  finish(): Promise<PromiseSettledResult<OperationAnswer>[]> {
    return this.#each(({ operation }) => ({ step: 'finish', operation }));
  }

  /** Ends the pauses that are left. One that cannot be reached ends by itself. */
  async cancel(): Promise<void> {
    await this.#each(() => ({ step: 'cancel' }));
  }

  #each(
    stepOf: (member: GroupMember) => PauseStep,
  ): Promise<PromiseSettledResult<OperationAnswer>[]> {
    const call = (member: GroupMember): Promise<OperationAnswer> => {
      const { shard, number, name } = member.record;
      return this.#call(shard, number, this.#timeNs, stepOf(member)).catch((cause: unknown) => {
        if (!(cause instanceof HoldfastError)) throw cause;
        const { code, message, detail } = cause;
        throw new HoldfastError(code, `volume '${name}': ${message}`, { cause, detail });
      });
    };
    return Promise.allSettled(this.#members.map(call));
  }
}

/** The values, or the first error. Unlike after Promise.all, nothing is still under way then. */
export function allOf<T>(outcomes: readonly PromiseSettledResult<T>[]): T[] {
  return outcomes.map((outcome) => {
    if (outcome.status === 'rejected') throw outcome.reason;
    return outcome.value;
  });
}

/** Repeats a try that has lost a pause. Throws CONFLICT in the end, whose message ends with `outcome`. */
export async function untilHeld<T>(outcome: string, attempt: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await attempt();
    } catch (cause) {
      if (!(cause instanceof HoldfastError) || cause.detail['isPauseLost'] !== true) throw cause;
      if (tries < TRIES) continue;
      const message = `the volumes could not be held at one instant (${cause.message}); ${outcome}; try again`;
      throw new HoldfastError('CONFLICT', message, { cause });
    }
  }
}
