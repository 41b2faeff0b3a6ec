/** Tracks a volume's changes that are durable in intent logs but not yet in the shard. */
import { FRAME_BYTES_MAX } from '@holdfast/intent-log/stream';
import { hasItsBytes } from '@holdfast/metadata';
import {
  type BatchStep,
  HoldfastError,
  type Intent,
  type RequestContext,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import type { Session, VolumeAddress } from '../session/session.ts';
import type { ChangeLog } from '../write-back/journal/change-log.ts';
import type { LoggedStep } from '../write-back/journal/log-records.ts';
import type { IntentLog } from './intent-log.ts';

/** Logged bytes of the steps of one entry. The rest is for its numbers. */
const ENTRY_BYTES_MAX = FRAME_BYTES_MAX - 1024;

/** What {@link VolumeIntents} works with. */
export interface VolumeIntentsOptions {
  readonly address: VolumeAddress;
  readonly session: Pick<Session, 'sequenceOf' | 'answered'>;
  readonly log: Pick<
    ChangeLog,
    'intend' | 'intended' | 'intendedRequest' | 'nextRequest' | 'sending' | 'sendingRequest'
  >;
  /** Undefined if there are no intent logs. */
  readonly intents: Pick<IntentLog, 'isReady' | 'append' | 'settled' | 'end'> | undefined;
  /** Counts the steps that have reached the shard since the process began. */
  readonly sent: () => number;
  /** Resolves when the batch in flight is applied, or rejects with its {@link HoldfastError}. */
  readonly arrival: () => Promise<void> | undefined;
}

/** Counts the durable steps of a volume since the process began. */
export class VolumeIntents {
  readonly #options: VolumeIntentsOptions;
  #safe = 0;
  #adding: Promise<boolean> | undefined;

  constructor(options: VolumeIntentsOptions) {
    this.#options = options;
  }

  /** How many steps are durable, in intent logs or in the shard. */
  get safe(): number {
    return Math.max(this.#safe, this.#options.sent());
  }

  /**
   * Makes the first `until` steps durable. Returns false if they must go to the shard for that.
   * Throws the outages of a batch in flight, and EINTR if the caller gives up waiting for it. An append takes a second at
   * most, and is not worth the cost of a signal.
   */
  async add(until: number, caller: Pick<RequestContext, 'signal'>): Promise<boolean> {
    const { sent, intents, arrival, log, address } = this.#options;
    while (this.safe < until) {
      if (intents?.isReady !== true) return false;
      // The batch in flight may have been sent before any `fsync`, and be in no intent log.
      if (this.safe < sent() + log.sending(address.volume)) {
        const arriving = arrival();
        // It met an outage, and has not been resent yet.
        if (arriving === undefined) return false;
        await interruptible(arriving, caller.signal);
      } else {
        this.#adding ??= this.#add().finally(() => {
          this.#adding = undefined;
        });
        if (!(await this.#adding)) return false;
      }
    }
    return true;
  }

  async #add(): Promise<boolean> {
    const { address, log, intents, sent, session } = this.#options;
    const { volume } = address;
    const request = log.nextRequest(volume);
    const sequence = this.#sequenceOf(request);
    const batch = sequence === undefined ? undefined : log.intend(volume, fitOneEntry);
    // An unused reserved number makes the shard keep all later replies, until it refuses the
    // session.
    if (log.intendedRequest(volume) === undefined) session.answered(request);
    const last = batch?.steps.at(-1);
    if (sequence === undefined || batch === undefined || last === undefined) return false;
    const safe = sent() + log.intended(volume);
    const steps = batch.steps.map(({ timeNs, operation }): BatchStep => ({ timeNs, operation }));
    const intent: Intent = { volume, sequence, steps, nextInode: last.nextInode };
    if ((await intents?.append(intent)) !== true) return false;
    this.#safe = safe;
    return true;
  }

  /** Returns undefined if the session has too many requests in flight. */
  #sequenceOf(request: number): number | undefined {
    try {
      return this.#options.session.sequenceOf(request, this.#options.address.shard);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'OVERLOADED') return undefined;
      throw error;
    }
  }

  /**
   * Call when the unsent changes are lost, before the change log drops them. Returns the requests
   * that will never be sent.
   */
  lost(): readonly number[] {
    const { address, log, intents, arrival } = this.#options;
    // Later changes must not follow the lost ones in the same logs.
    intents?.end();
    const stuck = arrival() === undefined ? log.sendingRequest(address.volume) : undefined;
    return [log.intendedRequest(address.volume), stuck].filter((one) => one !== undefined);
  }

  /** A batch has reached the shard, or was discarded. */
  settled(request: number): void {
    const { address, session, intents } = this.#options;
    const sequence = session.sequenceOf(request, address.shard);
    intents?.settled({ volume: address.volume, sequence });
  }
}

/** A step with a chunk has already taken the slow path, so the rest can take it too. */
function fitOneEntry(steps: readonly LoggedStep[]): boolean {
  // A step takes fewer bytes in an entry than in the journal, which has its answer too.
  const bytes = steps.reduce((sum, step) => sum + step.bytes, 0);
  return bytes <= ENTRY_BYTES_MAX && steps.every(hasItsBytes);
}
