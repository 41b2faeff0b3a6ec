/** The state of one shard in LevelDB, with a checksum for each record and a digest of all. */
import { seal, sealOf, unseal } from '@holdfast/durable';
import { DecodedRecords, keyText, type StateScanner, type StateWriter } from '@holdfast/metadata';
import { HoldfastError, type ShardId } from '@holdfast/protocol';
import { EMPTY_HEAD, type Head, PREFIX_BYTES, prefixOf } from './level-keys.ts';
import type { LevelStore } from './level-store.ts';
import { type DigestValue, StateDigest, sameDigest } from './state-digest.ts';
import { type Pair, packPairs } from './state-stream.ts';

/** The most seals that are cached between reading a record and changing it. */
const SEALS_MAX = 8192;
/**
 * Bytes of commands whose changes may stay decoded. Their records can pin the commands' buffers.
 */
const DECODED_BYTES_MAX = 1024 * 1024;

/**
 * One shard's part of the store, which `apply`, queries and the background planners of metadata
 * work on. Every record is checked when it is read. Reads throw CORRUPT for a damaged record, and
 * NOT_LEADER once the whole state has been discarded.
 */
export class LevelState implements StateWriter, StateScanner {
  readonly #store: LevelStore;
  readonly shard: ShardId;
  #head: Head;
  #prefix: string;
  #digest: StateDigest;
  /** The current seals of records, by key. Undefined means that the record does not exist. */
  readonly #seals = new Map<string, number | undefined>();
  #isInvalid = false;
  readonly #decoded = new DecodedRecords();
  #decodedBytes = 0;
  /** The index of the last entry whose changes are all here, decoded or staged. */
  #applied: number;
  readonly #stage = () => this.#stageDecoded();

  private constructor(store: LevelStore, shard: ShardId, head: Head) {
    this.#store = store;
    this.shard = shard;
    this.#head = head;
    this.#applied = head.applied;
    this.#prefix = prefixOf(shard, head.incarnation);
    this.#digest = new StateDigest(head.digest);
  }

  /** The state of a shard, empty when it was never here. Throws NEWER_FORMAT, CORRUPT. */
  static async open(store: LevelStore, shard: ShardId): Promise<LevelState> {
    return new LevelState(store, shard, await store.openShard(shard));
  }

  /** Index of the last entry that is part of the state. */
  get applied(): number {
    return this.#applied;
  }

  /** See StateReader. Throws NOT_LEADER if the state has been discarded. */
  get decoded(): DecodedRecords {
    if (this.#isInvalid) throw invalidState();
    return this.#decoded;
  }

  /** The digest of all current records. */
  get digest(): DigestValue {
    this.#stageDecoded();
    return this.#digest.value;
  }

  /** True from {@link forget} until a state was installed. */
  get isInvalid(): boolean {
    return this.#isInvalid;
  }

  get(key: Uint8Array): Uint8Array | undefined {
    const text = keyText(key);
    const changed = this.#decoded.bytesOf(text);
    if (changed !== undefined) return changed ?? undefined;
    const sealed = this.#read(text);
    if (this.#seals.size >= SEALS_MAX) this.#seals.clear();
    this.#seals.set(text, sealed === undefined ? undefined : sealOf(sealed));
    return sealed === undefined ? undefined : this.#unsealed(key, sealed);
  }

  #read(text: string): Uint8Array | undefined {
    if (this.#isInvalid) throw invalidState();
    try {
      return this.#store.read(this.#prefix + text);
    } catch (error) {
      throw this.#damaged(error);
    }
  }

  #unsealed(key: Uint8Array, sealed: Uint8Array): Uint8Array {
    try {
      return unseal(key, sealed);
    } catch (error) {
      throw this.#damaged(error);
    }
  }

  #damaged(error: unknown): HoldfastError {
    if (this.#store.isClosed) return new HoldfastError('SHUTTING_DOWN');
    // A scan of the database that was set aside says nothing about the new one.
    if ((error as NodeJS.ErrnoException).code === 'LEVEL_ITERATOR_NOT_OPEN') return invalidState();
    this.#store.unreadable(this.shard, error);
    if (this.#isInvalid) return invalidState();
    return new HoldfastError('CORRUPT', 'a metadata record is damaged', { cause: error });
  }

  put(key: Uint8Array, value: Uint8Array): void {
    const text = keyText(key);
    this.#decoded.outdated(text);
    this.#change(text, seal(key, value));
  }

  delete(key: Uint8Array): void {
    const text = keyText(key);
    this.#decoded.outdated(text);
    this.#change(text, undefined);
  }

  #change(text: string, sealed: Uint8Array | undefined): void {
    const before = this.#sealHere(text);
    if (before === undefined && sealed === undefined) return;
    if (before !== undefined) this.#digest.removed(before);
    const after = sealed === undefined ? undefined : sealOf(sealed);
    if (after !== undefined) this.#digest.added(after);
    this.#seals.set(text, after);
    this.#store.stage(this.#prefix + text, sealed);
  }

  #sealHere(text: string): number | undefined {
    if (this.#seals.has(text)) return this.#seals.get(text);
    const sealed = this.#read(text);
    return sealed === undefined ? undefined : sealOf(sealed);
  }

  /** Marks the changes since the last call as those of entries up to `index`, totalling `bytes`. */
  setApplied(index: number, bytes = 0): void {
    this.#applied = index;
    this.#decodedBytes += bytes;
    this.#store.stageLater(this.#stage);
    if (this.#decodedBytes > DECODED_BYTES_MAX) this.#stageDecoded();
  }

  /** Stages the decoded changes for the store's next batch, together with the matching head. */
  #stageDecoded(): void {
    const isStaged = this.#decoded.changes === 0 && this.#head.applied === this.#applied;
    if (this.#isInvalid || isStaged) return;
    this.#decodedBytes = 0;
    try {
      this.#decoded.moveInto(this);
    } catch (error) {
      // An old record turned out to be damaged, and the whole state was discarded.
      if (this.#isInvalid) return;
      throw error;
    }
    this.#seals.clear();
    this.#head = { ...this.#head, applied: this.#applied, digest: this.#digest.value };
    this.#store.stageHead(this.shard, this.#head);
  }

  scan(
    from: Uint8Array,
    toExclusive: Uint8Array,
    limit: number,
  ): AsyncGenerator<[Uint8Array, Uint8Array]> {
    this.#stageDecoded();
    const to = this.#prefix + keyText(toExclusive);
    return this.#records(this.#pairs(this.#prefix + keyText(from), to, limit));
  }

  /**
   * Undefined while the state is discarded. The result must be read: an unread scan stays open, and
   * LevelDB keeps all the data that it could return.
   */
  #pairs(from: string, to: string, limit: number): AsyncIterable<Pair> | undefined {
    return this.#isInvalid ? undefined : this.#store.scan(from, to, limit);
  }

  async *#records(
    pairs: AsyncIterable<Pair> | undefined,
    found?: StateDigest,
  ): AsyncGenerator<[Uint8Array, Uint8Array]> {
    if (this.#isInvalid || pairs === undefined) throw invalidState();
    try {
      for await (const [storedKey, sealed] of pairs) {
        const key = storedKey.subarray(PREFIX_BYTES);
        const value = unseal(key, sealed);
        found?.added(sealOf(sealed));
        yield [key, value];
      }
    } catch (error) {
      throw this.#damaged(error);
    }
  }

  settled(): Promise<void> {
    return this.#store.settled();
  }

  /** Makes the state durable, and returns the index up to which the log is no longer needed. */
  async flushed(): Promise<number> {
    const applied = this.#applied;
    await this.#store.flush();
    return (await this.#store.makeDurable()) ? applied : 0;
  }

  /** The whole state as of this call. The stream fails when records are damaged or missing. */
  wholeState(): AsyncGenerator<Uint8Array> {
    this.#stageDecoded();
    const end = prefixOf(this.shard, this.#head.incarnation + 1);
    const pairs = this.#pairs(this.#prefix, end, Number.MAX_SAFE_INTEGER);
    return packPairs(this.#whole(pairs, this.#digest.value));
  }

  async *#whole(
    pairs: AsyncIterable<Pair> | undefined,
    expected: DigestValue,
  ): AsyncGenerator<Pair> {
    const found = new StateDigest();
    yield* this.#records(pairs, found);
    if (!sameDigest(found.value, expected)) {
      throw this.#damaged(new Error('the records do not match their digest'));
    }
  }

  /** See StateMachine.install. */
  async install(applied: number, stream: AsyncIterable<Uint8Array>): Promise<void> {
    this.#head = await this.#store.replace(this.shard, this.#head, { applied, stream });
    this.#prefix = prefixOf(this.shard, this.#head.incarnation);
    this.#digest = new StateDigest(this.#head.digest);
    this.#forgetValues(applied);
    this.#isInvalid = false;
    await this.#store.clearBefore(this.shard, this.#head.incarnation);
  }

  /** See StateMachine.forget. */
  forget(): void {
    this.#isInvalid = true;
    this.#head = { ...EMPTY_HEAD, incarnation: this.#head.incarnation };
    this.#digest = new StateDigest();
    this.#forgetValues(0);
  }

  #forgetValues(applied: number): void {
    this.#applied = applied;
    this.#decoded.forget();
    this.#decodedBytes = 0;
    this.#seals.clear();
  }

  /** See LevelStore.verify. */
  verify(): Promise<void> {
    return this.#store.verify(this.shard);
  }

  /** See LevelStore.inspect. */
  inspect(rest: (bytes: number) => Promise<void>): Promise<boolean> {
    return this.#store.inspect(this.shard, rest);
  }
}

function invalidState(): HoldfastError {
  const message = 'the metadata on this peer was damaged and is being fetched from another one';
  return new HoldfastError('NOT_LEADER', message, { detail: { leader: 0 } });
}
