/** What was done to one volume and is in intent logs: safe, though the shard does not have it yet. */
import { type BatchStep, HoldfastError, type Intent } from '@holdfast/protocol';
import type { Session, VolumeAddress } from '../session/session.ts';
import type { ChangeLog } from '../write-back/journal/change-log.ts';
import type { IntentLog } from './intent-log.ts';

/** What {@link VolumeIntents} works with. */
export interface VolumeIntentsOptions {
  readonly address: VolumeAddress;
  readonly session: Pick<Session, 'sequenceOf' | 'answered'>;
  readonly log: Pick<
    ChangeLog,
    'intend' | 'intended' | 'intendedRequest' | 'nextRequest' | 'sending' | 'sendingRequest'
  >;
  /** Undefined: there are none. */
  readonly intents: Pick<IntentLog, 'isReady' | 'append' | 'settled' | 'end'> | undefined;
  /** Steps that the shard has, since the process began. */
  readonly sent: () => number;
  /** Resolves when the batch on its way has arrived. Throws what became of it, as {@link HoldfastError}. */
  readonly arrival: () => Promise<void> | undefined;
}

/** Counts, as their volume does, the steps since the process began that outlive the host. */
export class VolumeIntents {
  readonly #options: VolumeIntentsOptions;
  #safe = 0;
  #adding: Promise<boolean> | undefined;

  constructor(options: VolumeIntentsOptions) {
    this.#options = options;
  }

  /** True: the first `until` steps are safe. False: the shard has to get them for that. Throws outages of a batch on its way. */
  async add(until: number): Promise<boolean> {
    const { sent, intents, arrival, log, address } = this.#options;
    while (Math.max(this.#safe, sent()) < until) {
      if (intents?.isReady !== true) return false;
      // What is on its way may have begun before anybody wanted it to be safe.
      if (Math.max(this.#safe, sent()) < sent() + log.sending(address.volume)) {
        const arriving = arrival();
        // It has met an outage, and nobody has sent it again yet.
        if (arriving === undefined) return false;
        await arriving;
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
    const batch = sequence === undefined ? undefined : log.intend(volume, isSmall);
    // A number that is set aside and never used makes the shard keep all later answers, until it refuses the session.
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

  /** Undefined: the session has too many requests under way. */
  #sequenceOf(request: number): number | undefined {
    try {
      return this.#options.session.sequenceOf(request, this.#options.address.shard);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'OVERLOADED') return undefined;
      throw error;
    }
  }

  /** All that the shard does not have is void: to be called before the log forgets it. Answers the requests that nobody will send. */
  lost(): readonly number[] {
    const { address, log, intents, arrival } = this.#options;
    // What is done from now on must not lie behind it in the same logs.
    intents?.end();
    const stuck = arrival() === undefined ? log.sendingRequest(address.volume) : undefined;
    return [log.intendedRequest(address.volume), stuck].filter((one) => one !== undefined);
  }

  /** A batch has reached the shard, or is void. */
  settled(request: number): void {
    const { address, session, intents } = this.#options;
    const sequence = session.sequenceOf(request, address.shard);
    intents?.settled({ volume: address.volume, sequence });
  }
}

/** Whether all of a step lies in the step itself: what is in a chunk has been written at length, and so can the rest. */
function isSmall({ operation }: BatchStep): boolean {
  if (operation.op !== 'write-extents') return true;
  return operation.extents.every(({ source }) => source.kind !== 'chunk');
}
