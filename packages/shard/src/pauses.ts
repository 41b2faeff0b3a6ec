/**
 * Holds back the changes of a volume on its shard's leader, so that several volumes get an operation at one instant. A pause
 * is only in the leader's memory, and ends by itself. See docs/decisions/0052-groups.md.
 */
import {
  BESIDE_DELEGATION,
  type Command,
  HoldfastError,
  type OperationAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';

/** Milliseconds for which changes are held back at most. */
const PAUSE_MS_MAX = 2_000;
/** Milliseconds for which a prepared pause waits to begin. Other volumes may have to be recalled and frozen meanwhile. */
const PREPARED_MS_MAX = 30_000;

interface Pause {
  readonly volume: VolumeNumber;
  readonly over: PromiseWithResolvers<void>;
  timer: NodeJS.Timeout;
  isHolding: boolean;
  /** Its operation, once that is in the log. */
  proposed?: Promise<unknown>;
}

/** CONFLICT, after which the whole group may be tried again. */
export function pauseLost(why: string): HoldfastError {
  return new HoldfastError('CONFLICT', why, { detail: { isPauseLost: true } });
}

/** The pauses of one shard's volumes. An `id` is the time of one try of one group. */
export class VolumePauses {
  readonly #pauses = new Map<string, Pause>();

  /** Whether a pause is prepared or holds. No delegation may be granted then, since its holder would not pause. */
  has(volume: VolumeNumber): boolean {
    return this.#pauses.size > 0 && this.#pauses.values().some((one) => one.volume === volume);
  }

  /** Undefined if the command may be proposed in this turn. Otherwise, ask again when the result has resolved. */
  holding({ volume, operation: { op } }: Command): Promise<void> | undefined {
    // These change nothing that a snapshot shows, and readers send them too.
    if (this.#pauses.size === 0 || BESIDE_DELEGATION.has(op) || op === 'note-accesses') return;
    return this.#holder(volume)?.over.promise;
  }

  #holder(volume: VolumeNumber): Pause | undefined {
    return this.#pauses.values().find((one) => one.volume === volume && one.isHolding);
  }

  /** Announces a pause. Changes go on. */
  prepare(id: bigint, volume: VolumeNumber): void {
    const key = keyOf(id, volume);
    this.#pauses.getOrInsertComputed(key, () => ({
      volume,
      over: Promise.withResolvers(),
      timer: this.#endAfter(key, PREPARED_MS_MAX),
      isHolding: false,
    }));
  }

  /** Holds changes back from now on. Throws {@link pauseLost}. */
  hold(id: bigint, volume: VolumeNumber): void {
    const pause = this.#get(id, volume);
    if (pause.isHolding) return;
    if (this.#holder(volume) !== undefined) throw pauseLost('another group has paused a volume');
    clearTimeout(pause.timer);
    pause.timer = this.#endAfter(keyOf(id, volume), PAUSE_MS_MAX);
    pause.isHolding = true;
  }

  /** Has `propose` append the operation to the log if the pause still holds, and ends the pause. Throws {@link pauseLost}. */
  async finish(
    id: bigint,
    volume: VolumeNumber,
    propose: () => Promise<OperationAnswer>,
  ): Promise<OperationAnswer> {
    const pause = this.#get(id, volume);
    if (!pause.isHolding || pause.proposed) throw pauseLost('a step of the pause came out of turn');
    const proposed = propose();
    pause.proposed = proposed.catch(() => {});
    clearTimeout(pause.timer);
    // Whatever is proposed from now on follows the operation in the log.
    pause.isHolding = false;
    pause.over.resolve();
    try {
      return await proposed;
    } finally {
      this.#end(keyOf(id, volume));
    }
  }

  /** Ends a pause, if there is one. Its operation has taken effect when this resolves, or never will. */
  async cancel(id: bigint, volume: VolumeNumber): Promise<void> {
    const key = keyOf(id, volume);
    const proposed = this.#pauses.get(key)?.proposed;
    if (proposed === undefined) this.#end(key);
    await proposed;
  }

  /** Ends all pauses. Call it when the leadership changes: another leader may let changes through. */
  forget(): void {
    for (const key of this.#pauses.keys()) this.#end(key);
  }

  #get(id: bigint, volume: VolumeNumber): Pause {
    const pause = this.#pauses.get(keyOf(id, volume));
    if (pause !== undefined) return pause;
    throw pauseLost("a pause has run out, or a shard's leader has changed");
  }

  #endAfter(key: string, ms: number): NodeJS.Timeout {
    return setTimeout(() => this.#end(key), ms).unref();
  }

  #end(key: string): void {
    const pause = this.#pauses.get(key);
    this.#pauses.delete(key);
    clearTimeout(pause?.timer);
    pause?.over.resolve();
  }
}

function keyOf(id: bigint, volume: VolumeNumber): string {
  return `${id}/${volume}`;
}
