/** Reads records as they were at a snapshot. */
import { isHeadKey } from '../format/keys.ts';
import type { RecordType } from '../format/record-type.ts';
import type { HeadRecord } from '../format/records.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { recordAt } from './versions.ts';

/** Reads head records as a pinned generation saw them; all others as they are. Nothing is written. */
export class PastReader extends Transaction {
  readonly #state: StateReader;
  readonly #generation: number;

  constructor(state: StateReader, generation: number) {
    super(state);
    this.#state = state;
    this.#generation = generation;
  }

  /**
   * What a pinned generation saw never changes, but other records do: a snapshot may be removed
   * during a query.
   */
  override fresh(): PastReader {
    return new PastReader(this.#state, this.#generation);
  }

  override read<T>(type: RecordType<T>, key: Uint8Array): T | undefined {
    if (!isHeadKey(key)) return super.read(type, key);
    const past = type as unknown as RecordType<HeadRecord>;
    return recordAt(this.#state, past, key, this.#generation) as T | undefined;
  }
}
