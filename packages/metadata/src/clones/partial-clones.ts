/**
 * Runs queries and dry-runs commands on clones of snapshots in other shards, before all their
 * records are copied. The leader works on its own shard's complete state, plus the snapshot records
 * that were fetched so far. Those never change, so they can be cached. The caller does the
 * fetching: there is no I/O here.
 */
import {
  type BaseRecords,
  type BaseView,
  type ChunkId,
  type Command,
  HoldfastError,
  type Operation,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { apply } from '../apply.ts';
import { tallyOf } from '../content/pieces.ts';
import { keyText } from '../format/key-text.ts';
import {
  bareKey,
  borrowedKey,
  isHeadKey,
  KIND,
  keyIn,
  parseKey,
  remoteBaseKey,
  SHARD_KIND,
  shardKindRange,
  volumeIn,
} from '../format/keys.ts';
import { BORROWED, REGION } from '../format/records.ts';
import { FIRST_TREE, REMOTE_BASE, type RemoteBaseRecord } from '../format/shard-records.ts';
import { shardLevel } from '../operations/levels.ts';
import { COPY_END } from '../operations/remote-clones.ts';
import { askUntilKnown, missingIn, recordMissing } from '../state/ask-until-known.ts';
import type { StateReader, StateSource, StateWriter } from '../state/state.ts';
import type { ViewRequest } from '../view-request.ts';
import { view } from '../views.ts';
import { type BaseOrigin, isKnownAbsent } from './remote-bases.ts';

type Adopt = Extract<Operation, { op: 'adopt-base-records' }>;

/**
 * Queries a snapshot at the leader of another shard. Throws ESTALE, or an outage after a bounded
 * wait.
 */
export type QueryBase = (
  origin: BaseOrigin,
  wanted: BaseView & { readonly at: number },
) => Promise<BaseRecords>;

/** The most cached records. Beyond that, the cache starts afresh. */
const REMEMBERED_MAX = 50_000;
/** Records, and their bytes, that one command adopts. */
const ADOPTED_MAX = 512;
const ADOPTED_BYTES_MAX = 256 * 1024;
/** Records of one page of a range. */
const PAGE = 1024;

/** Fetched records of remote bases, by key; null if the snapshot has no such record. */
type Learned = Map<string, Uint8Array | null>;

/**
 * A leader's cache of records of snapshots in other shards, in addition to those already copied.
 */
export class BaseMemory {
  #learned: Learned = new Map();

  /**
   * The current cache. Entries are never removed from a map, so a caller can keep using the one it
   * has.
   */
  get learned(): Learned {
    return this.#learned;
  }

  /**
   * The map for the next `count` records. They must share one, because a region is useless without
   * its chunks.
   */
  spaceFor(count: number): Learned {
    if (this.#learned.size + count > REMEMBERED_MAX) this.#learned = new Map();
    return this.#learned;
  }
}

/** Parts of {@link PartialClones}. */
export interface PartialClonesParts {
  readonly state: StateSource;
  readonly memory: BaseMemory;
  readonly look: QueryBase;
}

/**
 * The state for one query or command. Throws BASE_MISSING for records not fetched yet, for
 * `askUntilKnown`.
 */
class PartialClones implements StateSource {
  readonly #state: StateSource;
  readonly #memory: BaseMemory;
  readonly #look: QueryBase;
  readonly #remembered: Learned;
  readonly #learned: Learned = new Map();
  /** Keys that were read and that the state itself does not know. */
  readonly used = new Map<string, Uint8Array>();
  /** Pages of ranges, by their bounds. */
  readonly #pages = new Map<string, BaseRecords>();

  constructor({ state, memory, look }: PartialClonesParts) {
    this.#state = state;
    this.#memory = memory;
    this.#remembered = memory.learned;
    this.#look = look;
  }

  /** The remote base, if it is one of which records are missing. */
  #partOf(volume: VolumeNumber): RemoteBaseRecord | undefined {
    if (volume < FIRST_TREE) return undefined;
    const bytes = this.#state.get(remoteBaseKey(volume));
    const remoteBase = bytes === undefined ? undefined : REMOTE_BASE.decode(bytes);
    return remoteBase?.isWhole === false ? remoteBase : undefined;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const bytes = this.#state.get(key);
    const volume = volumeIn(key);
    if (bytes !== undefined) {
      const isRemoteBase = volume === 0 && parseKey(key).kind === SHARD_KIND.remoteBase;
      // Report the base as complete, because this class throws for missing records itself.
      return isRemoteBase
        ? REMOTE_BASE.encode({ ...REMOTE_BASE.decode(bytes), isWhole: true })
        : bytes;
    }
    if (volume < FIRST_TREE) return undefined;
    if (parseKey(key).kind === KIND.borrowed) return this.#learnedOf(keyText(key)) ?? undefined;
    if (!isHeadKey(key)) return undefined;
    const remoteBase = this.#partOf(volume);
    if (remoteBase === undefined || isKnownAbsent(this.#state, remoteBase, key)) return undefined;
    const name = keyText(key);
    const learned = this.#learnedOf(name);
    if (learned === undefined) {
      throw recordMissing(key);
    }
    if (!this.used.has(name)) this.used.set(name, Uint8Array.from(key));
    return learned ?? undefined;
  }

  #learnedOf(name: string): Uint8Array | null | undefined {
    const own = this.#learned.get(name);
    return own === undefined ? this.#remembered.get(name) : own;
  }

  async *scan(
    from: Uint8Array,
    to: Uint8Array,
    limit: number,
  ): AsyncGenerator<[Uint8Array, Uint8Array]> {
    const remoteBase = isHeadKey(from) ? this.#partOf(volumeIn(from)) : undefined;
    const isHere = remoteBase === undefined || Buffer.compare(bareKey(to), remoteBase.copied) <= 0;
    if (isHere || parseKey(from).ino >= remoteBase.nextInode) {
      yield* this.#state.scan(from, to, limit);
      return;
    }
    const volume = volumeIn(from);
    let left = limit;
    for (let next: Uint8Array | undefined = bareKey(from); next !== undefined && left > 0;) {
      const page = await this.#page(volume, remoteBase, {
        from: next,
        to: bareKey(to),
        count: left,
      });
      for (const [bare, bytes] of page.records) {
        if (left-- > 0 && bytes !== null) yield [keyIn(volume, bare), bytes];
      }
      next = page.next;
    }
  }

  async #page(
    volume: VolumeNumber,
    remoteBase: RemoteBaseRecord,
    { from, to, count }: { readonly from: Uint8Array; readonly to: Uint8Array; count: number },
  ): Promise<BaseRecords> {
    const name = `${volume} ${keyText(from)} ${keyText(to)} ${count}`;
    const known = this.#pages.get(name);
    if (known !== undefined) return known;
    const { generation: at, holder: by } = remoteBase;
    const range = { from: Uint8Array.from(from), to: Uint8Array.from(to) };
    const wanted = { view: 'base-range', at, by, ...range, count: Math.min(count, PAGE) } as const;
    const page = await this.#look(remoteBase, wanted);
    this.#learn(volume, page);
    this.#pages.set(name, page);
    return page;
  }

  /** Fetches missing records. */
  async ask(keys: readonly Uint8Array[]): Promise<true> {
    const byRemoteBase = Map.groupBy(keys, volumeIn);
    for (const [volume, some] of byRemoteBase) {
      const remoteBase = this.#partOf(volume);
      if (remoteBase === undefined) continue; // it is complete, or gone, by now
      const { generation: at, holder: by } = remoteBase;
      const bare = some.map((key) => Uint8Array.from(bareKey(key)));
      this.#learn(
        volume,
        await this.#look(remoteBase, { view: 'base-records', at, by, keys: bare }),
      );
    }
    return true;
  }

  #learn(volume: VolumeNumber, { records, beside, chunks }: BaseRecords): void {
    const memory = this.#memory.spaceFor(records.length + beside.length + chunks.length);
    const put = (key: Uint8Array, bytes: Uint8Array | null): void => {
      const name = keyText(key);
      this.#learned.set(name, bytes);
      memory.set(name, bytes);
    };
    for (const [chunk, length] of chunks) {
      put(borrowedKey(volume, chunk), Uint8Array.from(BORROWED.encode({ length })));
    }
    for (const [bare, bytes] of [...records, ...beside]) put(keyIn(volume, bare), bytes);
  }

  /** The operations that adopt the fetched records which the command has read. */
  adoptions(): Adopt[] {
    const adoptions: Adopt[] = [];
    for (const [volume, keys] of Map.groupBy(this.used.values(), volumeIn)) {
      for (let next = 0; next < keys.length;) {
        const records: (readonly [Uint8Array, Uint8Array | null])[] = [];
        const chunks = new Map<ChunkId, number>();
        let bytes = 0;
        while (next < keys.length && records.length < ADOPTED_MAX && bytes < ADOPTED_BYTES_MAX) {
          const key = keys[next++] as Uint8Array;
          const record = this.#known(key);
          records.push([bareKey(key), record]);
          bytes += key.length + (record?.length ?? 0);
          if (record === null || parseKey(key).kind !== KIND.region) continue;
          for (const chunk of tallyOf(REGION.decode(record).pieces.all()).chunks.keys()) {
            chunks.set(chunk, this.#lengthOf(volume, chunk));
            bytes += chunk.length;
          }
        }
        adoptions.push({
          op: 'adopt-base-records',
          remoteBase: volume,
          records,
          chunks: [...chunks],
        });
      }
    }
    return adoptions;
  }

  /** The snapshot's record for a key in `used`. */
  #known(key: Uint8Array): Uint8Array | null {
    const learned = this.#learnedOf(keyText(key));
    if (learned === undefined)
      throw new HoldfastError(
        'INTERNAL',
        'a fetched record of the base snapshot is missing from the cache',
      );
    return learned;
  }

  #lengthOf(volume: VolumeNumber, chunk: ChunkId): number {
    const bytes = this.get(borrowedKey(volume, chunk));
    if (bytes === undefined) throw new HoldfastError('INTERNAL', 'a region without its chunks');
    return BORROWED.decode(bytes).length;
  }
}

/**
 * Like {@link view}, but fetches the snapshot records that clones lack from other shards. May also
 * throw an outage or ESTALE.
 */
export async function viewWithBase<V extends View>(
  parts: PartialClonesParts,
  request: ViewRequest<V>,
): Promise<ViewAnswers[V['view']]> {
  try {
    return await view(parts.state, request);
  } catch (error) {
    if (missingIn(error) === undefined) throw error;
  }
  const clones = new PartialClones(parts);
  const answer = await askUntilKnown(
    () => view(clones, request),
    (keys) => clones.ask(keys),
  );
  if (answer === undefined)
    throw new HoldfastError(
      'OVERLOADED',
      'reading this needs too much of a snapshot in another shard',
    );
  return answer;
}

/** An overlay for a dry run: reads fall through to the state, and writes stay here. */
class Attempt implements StateWriter {
  readonly #state: StateReader;
  readonly #written = new Map<string, Uint8Array | undefined>();

  constructor(state: StateReader) {
    this.#state = state;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const name = keyText(key);
    return this.#written.has(name) ? this.#written.get(name) : this.#state.get(key);
  }

  put(key: Uint8Array, value: Uint8Array): void {
    this.#written.set(keyText(key), value);
  }

  delete(key: Uint8Array): void {
    this.#written.set(keyText(key), undefined);
  }
}

/**
 * Finds the records to adopt for a command that was refused with BASE_MISSING, by dry-running it
 * and fetching what it misses. Throws an outage, or ESTALE if the snapshot is no longer held.
 */
export async function planAdoption(parts: PartialClonesParts, command: Command): Promise<Adopt[]> {
  const clones = new PartialClones(parts);
  const result = await askUntilKnown(
    () => apply(new Attempt(clones), command),
    (keys) => clones.ask(keys),
  );
  if (result !== undefined) return clones.adoptions();
  throw new HoldfastError('OVERLOADED', 'the change needs too much of a snapshot in another shard');
}

/** Remote bases of the shard that lack records, or the loan of their chunks; for the leader, which gets both. */
export async function partialRemoteBases(state: StateSource): Promise<VolumeNumber[]> {
  const found: VolumeNumber[] = [];
  const hasLoans = shardLevel(state) >= 4;
  const { from, to } = shardKindRange('remoteBase');
  for await (const [key, bytes] of state.scan(from, to, Number.MAX_SAFE_INTEGER)) {
    const { isWhole, isLent } = REMOTE_BASE.decode(bytes);
    if (!(hasLoans ? isLent : isWhole)) found.push(parseKey(key).subject);
  }
  return found;
}

/**
 * Fetches the next page of a remote base in key order, as an operation that adopts it; undefined if
 * the base is complete or gone. Throws an outage or ESTALE.
 */
export async function nextCopy(
  { state, look }: Pick<PartialClonesParts, 'state' | 'look'>,
  remoteBase: VolumeNumber,
  count: number,
): Promise<Adopt | undefined> {
  const bytes = state.get(remoteBaseKey(remoteBase));
  const origin = bytes === undefined ? undefined : REMOTE_BASE.decode(bytes);
  if (origin === undefined || origin.isWhole) return undefined;
  const { generation: at, holder: by, copied } = origin;
  const from = Uint8Array.from(copied);
  const range = { from, to: COPY_END, count };
  const page = await look(origin, { view: 'base-range', at, by, ...range });
  const { records, chunks, next } = page;
  const to = next === undefined ? COPY_END : Uint8Array.from(next);
  return { op: 'adopt-base-records', remoteBase, records, chunks, copied: { from, to } };
}
