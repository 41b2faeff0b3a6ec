/**
 * The state of all volume shards of a process, in one LevelDB. One write and one fsync serve all of
 * them, and hundreds of shards need no more files, threads and caches than one does.
 *
 * Keys: `m`, shard (u16) → its head record; `s`, shard (u16), incarnation (u32), key → value.
 * Installing a state from the leader fills a new incarnation beside the current one and then
 * switches the head, so a crash leaves one of the two complete.
 *
 * Changes are staged in memory and written back later. One fsynced batch carries the changes of
 * many entries of all shards, with their applied indices. Only `clearBefore` writes without fsync,
 * which is otherwise unsafe: LevelDB starts a new log file without flushing the old one, so a power
 * cut could keep later batches and lose earlier ones. After a crash, the Raft log is replayed from
 * the stored index.
 *
 * Nothing that LevelDB returns is trusted: every record carries a seal (sealed-value.ts), and a
 * shard's head carries the digest of all its records. A damaged store is set aside and replaced
 * with an empty one, and its shards fetch their state from other peers. If no other peer has the
 * state, the disk keeps a second copy, which the Raft log brings up to date.
 */

import {
  CheckedScan,
  failureText,
  findDamagedTable,
  isLevelDamage,
  isUndecided,
  openSoundLevel,
  seal,
  sealOf,
  setAside,
} from '@holdfast/durable';
import { emptyWhenIdle } from '@holdfast/memory/idle';
import { keyFromText } from '@holdfast/metadata';
import { encode, HoldfastError, newerFormat, type ShardId } from '@holdfast/protocol';
import { type CheckTimes, noteChecks, notedChecks } from './checked-note.ts';
import { EnospcRetry, hadNoSpace } from './enospc-retry.ts';
import { inspectShard } from './inspection.ts';
import { EMPTY_HEAD, HEAD_VERSION, type Head, headKey, prefixOf } from './level-keys.ts';
import { merge } from './merged-pairs.ts';
import { SecondCopy } from './second-copy.ts';
import { StagedChanges } from './staged-changes.ts';
import {
  clearDurably,
  emptyWriteBuffer,
  headIn,
  openDatabase,
  openReaching,
  type StateDatabase,
} from './state-database.ts';
import { StateDigest } from './state-digest.ts';
import { type Pair, unpackPairs } from './state-stream.ts';

/** Options of {@link LevelStore.open}. */
export interface LevelStoreOptions {
  /** Milliseconds for which changes are gathered before they are written. Default: 500. */
  readonly writeBackMs?: number;
  /** Bytes of staged changes that trigger a write without waiting. Default: 4 MiB. */
  readonly batchBytes?: number;
  /** Bytes of staged changes above which applying waits. Default: 16 MiB. */
  readonly stagedBytesMax?: number;
  /** Called once if the disk fails, so that staged changes cannot be written. */
  readonly onFatal?: (error: HoldfastError) => void;
  /**
   * Called when the store is damaged. The owner must discard every state in it, and then call
   * `beginAnew` or `giveUp`.
   */
  readonly onDamage?: (problem: string) => void;
  /** Whether no other peer has the content, so that a second copy is kept. Default: false. */
  readonly isOnlyCopy?: () => boolean;
  /**
   * For each shard, the last entry compacted out of its log, which its state must include. Default:
   * none.
   */
  readonly logBegins?: Iterable<readonly [ShardId, number]>;
}

const DEFAULTS = {
  writeBackMs: 500,
  batchBytes: 4 * 1024 * 1024,
  stagedBytesMax: 16 * 1024 * 1024,
  onFatal: () => {},
  onDamage: () => {},
  isOnlyCopy: () => false,
  logBegins: [],
};
/** LevelDB writes its input a second time as tables, up to two write buffers later. */
const BUFFERED_BYTES_MAX = 32 * 1024 * 1024;
type BatchChange =
  | { readonly type: 'put'; readonly key: Uint8Array; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: Uint8Array };

/** The database, and what is staged for it. */
export class LevelStore {
  readonly #path: string;
  #database: StateDatabase;
  readonly #options: Required<LevelStoreOptions>;
  readonly #freeSpace: EnospcRetry;
  readonly #copy: SecondCopy;
  readonly #open = new Set<ShardId>();
  /** Open shards whose records on disk have not been checked yet. */
  readonly #unseen = new Set<ShardId>();
  /** The checks of the last run that no {@link verify} has taken over yet, and those that count for this one. */
  #noted: CheckTimes = new Map();
  readonly #checked: CheckTimes = new Map();
  #staged = new StagedChanges();
  /** Callbacks that stage further changes just before the next write. */
  readonly #later = new Set<() => void>();
  /** The changes that are being written. They are older than `#staged`. */
  #writing: StagedChanges | undefined;
  #written: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;
  /** Damage was reported, and the database has not been replaced since. */
  #isDamaged = false;
  /** Resolves when a damaged database has been replaced. */
  #renewed: Promise<void> = Promise.resolve();
  #failure: HoldfastError | undefined;
  readonly #stopEmptying = emptyWhenIdle(() => this.giveMemoryBack());

  private constructor(path: string, database: StateDatabase, options: LevelStoreOptions) {
    this.#path = path;
    this.#freeSpace = new EnospcRetry(path);
    this.#database = database;
    this.#options = { ...DEFAULTS, ...options };
    this.#copy = new SecondCopy({
      path,
      enospcRetry: this.#freeSpace,
      isOnlyCopy: this.#options.isOnlyCopy,
      isInvalid: () => this.#isDamaged || this.#isClosed,
    });
  }

  /** Opens or makes the database at `path`; a damaged one is set aside. Throws DISK_FAILED. */
  static async open(path: string, options: LevelStoreOptions = {}): Promise<LevelStore> {
    try {
      const { onDamage, logBegins } = { ...DEFAULTS, ...options };
      const open = async (): Promise<LevelStore> => {
        const noted = await notedChecks(path);
        const store = new LevelStore(path, await openReaching(path, logBegins), options);
        store.#noted = noted;
        return store;
      };
      return await openSoundLevel(path, { open, onDamage });
    } catch (cause) {
      const message = `the metadata in ${path} cannot be opened: ${failureText(cause)}`;
      throw new HoldfastError('DISK_FAILED', message, { cause });
    }
  }

  /**
   * Opens or makes the database at `path` without looking for damage, to save what is left of a copy.
   * Reads of damaged records throw CORRUPT. Throws what level does.
   */
  static async openAsItIs(path: string): Promise<LevelStore> {
    return new LevelStore(path, await openDatabase(path), {});
  }

  /** Nothing is read or written any more. */
  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Reports that something in the database differs from what was written. Repeats are ignored. */
  damaged(problem: string): void {
    if (this.#isDamaged) return;
    this.#isDamaged = true;
    this.#noted.clear();
    this.#checked.clear();
    this.#options.onDamage(problem);
  }

  /**
   * Reports a failed read of a shard. That counts as damage unless the cause may be transient
   * (isUndecided). In that case this throws DISK_FAILED, and nothing is written until the next
   * start, because an entry may be half applied.
   */
  unreadable(shard: ShardId, error: unknown): void {
    if (isUndecided(error)) {
      if (this.#failure === undefined) this.#fail(error);
      throw this.#failure;
    }
    this.damaged(`shard ${shard}: ${(error as Error).message}`);
  }

  /** Sets a damaged database aside and starts an empty one. Discard every state in it first. */
  beginAnew(): Promise<void> {
    this.#renewed = this.#replaceDatabase();
    this.#renewed.catch((cause: unknown) => this.#fail(cause));
    return this.#renewed;
  }

  async #replaceDatabase(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    await this.#written;
    await this.#copy.ended();
    await this.#database.close();
    await setAside(this.#path);
    this.#database = await openDatabase(this.#path);
    this.#staged = new StagedChanges();
    this.#writing = undefined;
    this.#isDamaged = false;
  }

  /** Sets a damaged database aside and closes: the next start begins with its second copy. */
  async giveUp(): Promise<void> {
    await this.abandon();
    await setAside(this.#path);
  }

  /**
   * Renews the second copy of all flushed data, if one is needed. Returns false if that is not
   * possible yet. The Raft log must then be kept from where the last copy ends.
   */
  async makeDurable(): Promise<boolean> {
    if (this.#options.isOnlyCopy() && this.#unseen.size > 0) return false;
    try {
      await this.#copy.renew();
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'CORRUPT') throw error;
      this.damaged(error.message);
    }
    return !this.#isDamaged;
  }

  /** Frees LevelDB's write buffer, which the next start then need not replay either. Never rejects. */
  async giveMemoryBack(): Promise<void> {
    // LevelDB stops for good when a table finds no space.
    if (!(await this.hasAmpleSpace()) || this.#isDamaged || this.#isClosed || this.#failure) return;
    // After a failure LevelDB refuses the next batch, which reports it.
    await emptyWriteBuffer(this.#database).catch(() => {});
  }

  /** See EnospcRetry. */
  hasAmpleSpace(): Promise<boolean> {
    return this.#freeSpace.isAmple();
  }

  /** Scrubs a shard's records on disk: see inspectShard. Reports damage, and then returns false. */
  async inspect(shard: ShardId, rest: (bytes: number) => Promise<void>): Promise<boolean> {
    await this.#renewed;
    if (this.#isClosed) return true;
    const problem = await inspectShard(this.#database, shard, rest);
    if (problem === undefined) this.#checked.set(shard, Date.now());
    else this.#checked.delete(shard);
    if (problem === undefined || this.#isClosed) {
      this.#seen(shard);
      return true;
    }
    this.damaged(`shard ${shard}: ${problem}`);
    return false;
  }

  /** As {@link inspect} at full speed, unless the shard was found sound not long ago: see checked-note.ts. */
  async verify(shard: ShardId): Promise<void> {
    const checkedAtMs = this.#noted.get(shard);
    if (checkedAtMs === undefined) {
      await this.inspect(shard, () => Promise.resolve());
      return;
    }
    this.#noted.delete(shard);
    this.#checked.set(shard, checkedAtMs);
    this.#seen(shard);
  }

  #seen(shard: ShardId): void {
    const wasUnseen = this.#unseen.delete(shard);
    if (wasUnseen) this.makeDurable().catch((cause: unknown) => this.#fail(cause));
  }

  /** Scrubs the tables on disk, including parts that no record is read from. Reports damage. */
  async inspectTables(rest: (bytes: number) => Promise<void>): Promise<void> {
    await this.#renewed;
    if (this.#isClosed) return;
    const database = this.#database;
    const problem = await findDamagedTable(this.#path, rest);
    const isOfThePast = this.#isClosed || this.#database !== database;
    if (problem !== undefined && !isOfThePast) this.damaged(problem);
    else await this.#copy.inspect(rest);
  }

  /** Returns a shard's head, whose applied index is 0 if the shard is new. See LevelState.open. */
  async openShard(shard: ShardId): Promise<Head> {
    if (this.#open.has(shard)) {
      throw new HoldfastError('INTERNAL', `the state of shard ${shard} is open already`);
    }
    await this.#renewed;
    const head = await this.#soundHead(shard);
    if (head.v !== HEAD_VERSION) {
      throw newerFormat(`the state of shard ${shard}`);
    }
    const { incarnation } = head;
    // Clean up after a crash during a snapshot's installation, or before the old state was deleted.
    await this.clearBefore(shard, incarnation);
    await this.#clearFrom(shard, incarnation + 1);
    this.#open.add(shard);
    this.#unseen.add(shard);
    return head;
  }

  async #soundHead(shard: ShardId): Promise<Head> {
    try {
      return this.#readHead(shard);
    } catch (error) {
      this.unreadable(shard, error);
      if (this.#isClosed) throw error;
      await this.#renewed;
      return EMPTY_HEAD;
    }
  }

  #readHead(shard: ShardId): Head {
    const key = headKey(shard);
    return headIn(key, this.read(key));
  }

  /** Writes the staged changes, unless the disk is full. The shard can then be opened again. */
  async closeShard(shard: ShardId): Promise<void> {
    if (await this.#freeSpace.isThere()) await this.flush();
    this.#open.delete(shard);
    this.#unseen.delete(shard);
  }

  /** Deletes what unfinished snapshots left. This must be durable: the next one reuses the keys. */
  async #clearFrom(shard: ShardId, incarnation: number): Promise<void> {
    const [from, to] = [prefixOf(shard, incarnation), prefixOf((shard + 1) as ShardId, 0)];
    await this.#orFail(clearDurably(this.#database, keyFromText(from), keyFromText(to)));
  }

  /**
   * Fails the store on an I/O error. LevelDB would keep appending after the torn record in its log,
   * and drop all of that at the next start.
   */
  async #orFail(write: Promise<void>): Promise<void> {
    try {
      await write;
    } catch (cause) {
      const isOfDisk = (cause as NodeJS.ErrnoException).code === 'LEVEL_IO_ERROR';
      if (isOfDisk && this.#failure === undefined) this.#fail(cause);
      throw cause;
    }
  }

  /** The newest value, staged or written, with its seal. Throws CORRUPT when LevelDB cannot read it. */
  read(key: string): Uint8Array | undefined {
    if (this.#staged.has(key)) return this.#staged.get(key);
    if (this.#writing?.has(key) === true) return this.#writing.get(key);
    try {
      return this.#database.getSync(keyFromText(key));
    } catch (cause) {
      throw new HoldfastError('CORRUPT', failureText(cause), { cause });
    }
  }

  /** Stages a sealed value, which must have its own buffer, or a deletion if it is undefined. */
  stage(key: string, value: Uint8Array | undefined): void {
    if (this.#failure) throw this.#failure;
    this.#staged.set(key, value);
  }

  /** Stages a shard's head: it is written with the changes that belong to it. */
  stageHead(shard: ShardId, head: Head): void {
    const key = headKey(shard);
    this.stage(key, seal(keyFromText(key), encode(head)));
  }

  /** Schedules a write, and calls `stage` just before its batch is assembled. */
  stageLater(stage: () => void): void {
    this.#later.add(stage);
    if (this.#writing === undefined) this.#schedule();
  }

  #schedule(): void {
    const { batchBytes, writeBackMs } = this.#options;
    if (this.#staged.bytes >= batchBytes) this.#write();
    else this.#timer ??= setTimeout(() => this.#write(), writeBackMs).unref();
  }

  /**
   * Writes all staged changes as one fsynced batch, once the disk has free space. Changes that are
   * staged meanwhile go into the next batch.
   */
  #write(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#writing !== undefined || this.#isClosed || this.#failure) return;
    for (const stage of this.#later) stage();
    this.#later.clear();
    if (this.#staged.size === 0) return;
    const writing = this.#staged;
    this.#writing = writing;
    this.#staged = new StagedChanges();
    const batch: BatchChange[] = [];
    for (const [key, value] of writing.all()) {
      batch.push(
        value === undefined
          ? { type: 'del', key: keyFromText(key) }
          : { type: 'put', key: keyFromText(key), value },
      );
    }
    const written = this.#freeSpace.wait().then(() => this.#database.batch(batch, { sync: true }));
    this.#written = written.then(
      () => {
        this.#writing = undefined;
        if (this.#staged.size > 0 || this.#later.size > 0) this.#schedule();
      },
      (cause: unknown) => this.#fail(cause),
    );
  }

  #fail(cause: unknown): void {
    if (hadNoSpace(cause)) {
      this.#failure = cause; // the store is closing; the Raft log will be replayed
      return;
    }
    if (isLevelDamage(cause) && !isUndecided(cause)) {
      this.damaged(failureText(cause));
      return;
    }
    const message = isUndecided(cause)
      ? `the metadata cannot be read or written now: ${failureText(cause)}`
      : 'the metadata cannot be written: is the disk full or broken?';
    this.#failure = new HoldfastError('DISK_FAILED', message, { cause });
    if (!this.#isClosed) this.#options.onFatal(this.#failure);
  }

  /** Resolves when more may be staged. Throws SHUTTING_DOWN when nothing is written any more. */
  async settled(): Promise<void> {
    if (this.#isDamaged) return; // a damaged store takes no more changes
    if (this.#failure) throw this.#failure;
    while (this.#staged.bytes > this.#options.stagedBytesMax) {
      if (this.#isClosed) throw new HoldfastError('SHUTTING_DOWN');
      this.#write();
      await this.#written;
      if (this.#failure) throw this.#failure;
    }
  }

  /** Resolves when all that was staged before the call is durable; waits while the disk is full. */
  async flush(): Promise<void> {
    await this.#renewed;
    // One round for the write in progress, and one for the changes staged after it.
    for (let round = 0; round < 2; round += 1) {
      await this.#written;
      this.#write();
      await this.#written;
      if (this.#failure) throw this.#failure;
    }
  }

  /** At most `limit` entries of [from, to) as of this call, in order, including staged changes. */
  scan(from: string, to: string, limit: number): AsyncGenerator<Pair> {
    const staged = new Map<string, Uint8Array | undefined>();
    let puts = 0;
    let deletions = 0;
    const layers = [this.#writing, this.#staged].filter((layer) => layer !== undefined);
    for (const layer of layers) {
      for (const [key, value] of layer.between(from, to)) {
        staged.set(key, value);
        if (value === undefined) deletions += 1;
        else puts += 1;
        if (layers.length === 1 && puts >= limit) break;
      }
    }
    const sorted = [...staged].sort(([a], [b]) => (a < b ? -1 : 1));
    const range = { gte: keyFromText(from), lt: keyFromText(to) };
    return merge(sorted, new CheckedScan(this.#database, range, limit + deletions), limit);
  }

  /**
   * Fills a new incarnation from a snapshot's stream, and makes it the current one. The result is
   * durable when this resolves. Waits for free space.
   */
  async replace(
    shard: ShardId,
    present: Head,
    o: { readonly applied: number; readonly stream: AsyncIterable<Uint8Array> },
  ): Promise<Head> {
    await this.flush();
    const incarnation = present.incarnation + 1;
    const prefix = prefixOf(shard, incarnation);
    await this.#clearFrom(shard, incarnation);
    const prefixBytes = keyFromText(prefix);
    const digest = new StateDigest();
    let batch: BatchChange[] = [];
    let bytes = 0;
    let allBytes = 0;
    const write = async (): Promise<void> => {
      allBytes += bytes;
      await this.#freeSpace.wait(Math.min(allBytes, BUFFERED_BYTES_MAX));
      await this.#orFail(this.#database.batch(batch, { sync: true }));
      batch = [];
      bytes = 0;
    };
    for await (const pairs of unpackPairs(o.stream)) {
      for (const [key, value] of pairs) {
        const sealed = seal(key, value);
        digest.added(sealOf(sealed));
        batch.push({ type: 'put', key: Buffer.concat([prefixBytes, key]), value: sealed });
        bytes += key.length + value.length;
      }
      if (bytes >= this.#options.batchBytes) await write();
    }
    await write();
    const head: Head = { v: HEAD_VERSION, incarnation, applied: o.applied, digest: digest.value };
    const key = keyFromText(headKey(shard));
    await this.#orFail(this.#database.put(key, seal(key, encode(head)), { sync: true }));
    this.#unseen.delete(shard);
    return head;
  }

  /**
   * Deletes what a snapshot has replaced. Needs no fsync: nobody reads these keys, and each start
   * deletes them again.
   */
  async clearBefore(shard: ShardId, incarnation: number): Promise<void> {
    const [from, to] = [prefixOf(shard, 0), prefixOf(shard, incarnation)];
    await this.#orFail(this.#database.clear({ gte: keyFromText(from), lt: keyFromText(to) }));
  }

  /**
   * Writes the staged changes and closes. On a full disk they are left to the Raft log's replay.
   */
  async close(): Promise<void> {
    this.#freeSpace.close();
    try {
      if (!this.#failure) await this.flush();
    } catch (error) {
      if (!hadNoSpace(error)) throw error;
    }
    const wasOpen = !this.#isClosed;
    await this.abandon();
    if (wasOpen && !this.#failure && !this.#isDamaged && this.#checked.size > 0)
      await noteChecks(this.#path, this.#checked);
  }

  /** Closes as a killed process would: what is staged is lost, and comes again from the Raft log. */
  async abandon(): Promise<void> {
    this.#isClosed = true;
    this.#stopEmptying();
    this.#freeSpace.close();
    clearTimeout(this.#timer);
    await this.#written;
    await this.#copy.ended();
    await this.#database.close();
  }
}
