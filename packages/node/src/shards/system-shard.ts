/** The system shard on this peer: the registry's state machine over its own LevelDB. */

import {
  failureText,
  hasSecondCopy,
  isUndecided,
  openDurableLevel,
  openSoundLevel,
  seal,
  sealOf,
  unseal,
} from '@holdfast/durable';
import { decode, encode, HoldfastError } from '@holdfast/protocol';
import {
  type RecordChange,
  type RegistryCommand,
  type RegistryResult,
  RegistryState,
} from '@holdfast/registry';
import {
  type DigestValue,
  EnospcRetry,
  hadNoRoom,
  packFrames,
  SecondCopy,
  StateDigest,
  sameDigest,
  unpackFrames,
} from '@holdfast/state-store';
import type { Level } from 'level';

/** Of the record that says up to which entry all others are, and what their digest is. */
const HEAD_KEY = 'head';
const RECORD_PREFIX = 'r/';
/** Milliseconds that a change waits for others before it is written. */
const WRITE_BEHIND_MS = 200;
/** Records that may wait to be written; the whole state of a large cluster is a few times that. */
const STAGED_RECORDS_MAX = 10_000;

type Store = Level<string, Uint8Array>;
type Write =
  | { readonly type: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: string };

/** What lies under HEAD_KEY. */
interface Head {
  readonly applied: number;
  readonly digest: DigestValue;
}

/** What a disk has. */
interface Stored {
  readonly state: RegistryState;
  readonly applied: number;
  readonly seals: Seals;
}

/** The seal of every record, by key, and the digest of all. */
class Seals {
  readonly #seals = new Map<string, number>();
  readonly #digest = new StateDigest();

  get digest(): DigestValue {
    return this.#digest.value;
  }

  has(key: string): boolean {
    return this.#seals.has(key);
  }

  /** undefined: there is no such record any more. */
  set(key: string, seal: number | undefined): void {
    const before = this.#seals.get(key);
    if (before !== undefined) this.#digest.removed(before);
    if (seal === undefined) {
      this.#seals.delete(key);
      return;
    }
    this.#seals.set(key, seal);
    this.#digest.added(seal);
  }
}

/** Options of {@link SystemShard.open}. */
interface SystemShardOptions {
  /** Told what is wrong with the disk's copy. */
  readonly onDamage?: (problem: string) => void;
  /** Whether no other peer has the state: then there is a second copy on the disk. False. */
  readonly isOnlyCopy?: () => boolean;
  /** The last entry that the log no longer has: the state must be as late as that. 0. */
  readonly logBegin?: number;
}

const DEFAULTS = { onDamage: () => {}, isOnlyCopy: () => false, logBegin: 0 };

/** Called after entries were applied that changed what it looks at. */
export type StateListener = (state: RegistryState) => void;

/**
 * Applies in memory at once and writes behind: the records changed by many entries and the applied
 * index go to disk in one flushed batch, so that after a crash the log is replayed from exactly
 * there. Batches are never written unflushed: LevelDB starts new log files without flushing old ones,
 * so that a power cut could keep a later batch and lose an earlier one.
 *
 * Each record carries a seal (sealed-value.ts), and the head the digest of all: what does not match is set
 * aside, and the state fetched from another peer.
 */
export class SystemShard {
  readonly #store: Store;
  readonly #room: EnospcRetry;
  #state: RegistryState;
  #applied: number;
  /** With what is staged. */
  #seals: Seals;
  /** By key, sealed; undefined: to be deleted. */
  #staged = new Map<string, Uint8Array | undefined>();
  /** Resolves when all writes that were asked for are over. */
  #writing: Promise<void> = Promise.resolve();
  /** The one that has not begun yet: it takes all that is staged until then. */
  #nextWrite: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #failure: HoldfastError | undefined;
  readonly #listeners = new Set<StateListener>();
  readonly #onDamage: (problem: string) => void;
  readonly #copy: SecondCopy;
  #isClosed = false;

  private constructor(
    path: string,
    { store, state, applied, seals }: Stored & { readonly store: Store },
    { onDamage, isOnlyCopy }: Required<SystemShardOptions>,
  ) {
    const room = new EnospcRetry(path);
    this.#room = room;
    this.#copy = new SecondCopy({ path, room, isOnlyCopy, isVoid: () => this.#isClosed });
    this.#store = store;
    this.#state = state;
    this.#applied = applied;
    this.#seals = seals;
    this.#onDamage = onDamage;
  }

  /** Opens or makes the state at `path`; a damaged one is set aside. Throws DISK_FAILED. */
  static async open(path: string, options: SystemShardOptions = {}): Promise<SystemShard> {
    const all = { ...DEFAULTS, ...options };
    try {
      const open = (): Promise<Stored & { store: Store }> => openReaching(path, all.logBegin);
      const opened = await openSoundLevel(path, {
        open,
        onDamage: (problem) => all.onDamage(`the system shard: ${problem}`),
      });
      const shard = new SystemShard(path, opened, all);
      void shard.#secure();
      return shard;
    } catch (cause) {
      const message = `the state of the system shard in ${path} cannot be opened: ${failureText(cause)}`;
      throw new HoldfastError('DISK_FAILED', message, { cause });
    }
  }

  /** Compares the disk with the state in memory, and writes all of it again where they differ. */
  async inspect(): Promise<void> {
    await this.#flush();
    try {
      await storedIn(this.#store);
    } catch (error) {
      if (isUndecided(error)) throw error;
      this.#onDamage(`the system shard: ${failureText(error)}`);
      await this.#inTurn(() => this.#writeAgain());
    }
  }

  /** Entries are applied meanwhile, so state and seals are taken in one step. */
  async #writeAgain(): Promise<void> {
    const keys = await this.#store.keys().all();
    const { batch, seals } = replacementOf(keys, this.#state, this.#applied);
    this.#seals = seals;
    await this.#store.batch(batch, { sync: true });
  }

  /** What the commands applied so far made; a new object after a state from the leader was installed. */
  get state(): RegistryState {
    return this.#state;
  }

  /** Index of the last entry that was applied. */
  get applied(): number {
    return this.#applied;
  }

  /** Listens for applied entries; the answer ends it. */
  onApplied(listener: StateListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Applies entries in order; result i belongs to entry i. */
  apply(
    entries: readonly { readonly index: number; readonly data: Uint8Array }[],
  ): readonly RegistryResult[] {
    const results = entries.map(({ data }) => this.#applyOne(data));
    this.#applied = entries.at(-1)?.index ?? this.#applied;
    this.#stage(this.#state.takeChanges());
    for (const listener of this.#listeners) listener(this.#state);
    return results;
  }

  #applyOne(data: Uint8Array): RegistryResult {
    // An entry that cannot be understood is refused alike by every replica: none may stop on it.
    try {
      return this.#state.apply(decode<RegistryCommand>(data));
    } catch {
      return { ok: false, code: 'BAD_REQUEST', message: 'the registry command is malformed' };
    }
  }

  #stage(changes: readonly RecordChange[]): void {
    for (const change of changes) {
      const key = RECORD_PREFIX + change.key;
      const sealed = change.value && seal(key, change.value);
      this.#staged.set(key, sealed);
      this.#seals.set(key, sealed && sealOf(sealed));
    }
    this.#timer ??= setTimeout(() => void this.#write(), WRITE_BEHIND_MS);
  }

  /** Writes all that is staged when the disk has room; while one write runs the next gathers. */
  #write(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#nextWrite ??= this.#inTurn(() => {
      this.#nextWrite = undefined;
      return this.#writeStaged();
    });
    return this.#nextWrite;
  }

  /** One write at a time: the head of a batch counts the records of all batches before it. */
  #inTurn(write: () => Promise<void>): Promise<void> {
    const written = this.#writing.then(write);
    this.#writing = written.catch(() => {});
    return written;
  }

  async #writeStaged(): Promise<void> {
    const staged = this.#staged;
    this.#staged = new Map();
    const batch: Write[] = [...staged].map(([key, value]) =>
      value === undefined ? { type: 'del', key } : { type: 'put', key, value },
    );
    batch.push(headOf(this.#applied, this.#seals));
    const written = this.#room.wait().then(() => this.#store.batch(batch, { sync: true }));
    await written.catch((cause: unknown) => {
      const message = 'the state of the system shard cannot be written';
      this.#failure = hadNoRoom(cause)
        ? cause // closing: it comes again from the log
        : new HoldfastError('DISK_FAILED', message, { cause });
    });
  }

  /** Resolves when more can be applied. Throws DISK_FAILED. */
  async settled(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#staged.size > STAGED_RECORDS_MAX) await this.#writing;
  }

  /** Writes and flushes; the log up to the answer is no longer needed. Throws DISK_FAILED. */
  async flushed(): Promise<number> {
    const applied = this.#applied;
    await this.#flush();
    return (await this.#secure()) ? applied : 0;
  }

  async #flush(): Promise<void> {
    await this.#write();
    await this.settled();
  }

  /** Sees to a second copy, if there has to be one. False: it cannot be made, and the last copy stays. */
  async #secure(): Promise<boolean> {
    try {
      await this.#copy.renew();
      return true;
    } catch (error) {
      if (!isUndecided(error)) this.#onDamage(`the system shard: ${failureText(error)}`);
      return false;
    }
  }

  /** The whole state as of this call, in pieces. */
  wholeState(): AsyncIterable<Uint8Array> {
    const records = this.#state.all();
    return packFrames(records.map(({ key, value }) => encode([key, value])));
  }

  /** Puts a state from the leader in place of this one; durable when it resolves. Throws CORRUPT and changes nothing. */
  async install(
    meta: { readonly index: number },
    stream: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    const state = new RegistryState();
    try {
      for await (const frame of unpackFrames(stream)) {
        const [key, value] = decode<[string, Uint8Array]>(frame);
        state.load(key, Uint8Array.from(value));
      }
    } catch (cause) {
      throw new HoldfastError(
        'CORRUPT',
        'the state of the system shard that the leader sent is malformed',
        {
          cause,
        },
      );
    }
    await this.#flush();
    await this.#inTurn(async () => {
      const { batch, seals } = replacementOf(await this.#store.keys().all(), state, meta.index);
      await this.#store.batch(batch, { sync: true });
      this.#seals = seals;
      this.#state = state;
      this.#applied = meta.index;
    });
    for (const listener of this.#listeners) listener(state);
  }

  async close(): Promise<void> {
    this.#room.close();
    try {
      await this.#flush();
    } catch (error) {
      if (!hadNoRoom(error)) throw error;
    }
    this.#isClosed = true;
    await this.#copy.ended();
    await this.#store.close();
  }
}

/** The one batch that takes a disk with `keys` to `state`. */
function replacementOf(
  keys: readonly string[],
  state: RegistryState,
  applied: number,
): { batch: Write[]; seals: Seals } {
  const seals = new Seals();
  const batch: Write[] = [];
  for (const record of state.all()) {
    if (record.value === undefined) continue;
    const key = RECORD_PREFIX + record.key;
    const value = seal(key, record.value);
    seals.set(key, sealOf(value));
    batch.push({ type: 'put', key, value });
  }
  for (const key of keys) if (!seals.has(key)) batch.push({ type: 'del', key });
  batch.push(headOf(applied, seals));
  return { batch, seals };
}

function headOf(applied: number, { digest }: Seals): Write {
  const head: Head = { applied, digest };
  return { type: 'put', key: HEAD_KEY, value: seal(HEAD_KEY, encode(head)) };
}

/** Throws CORRUPT when records are damaged, and when LevelDB has lost what is in the second copy. */
async function openReaching(path: string, logBegin: number): Promise<Stored & { store: Store }> {
  const hasCopy = await hasSecondCopy(path);
  const store: Store = await openDurableLevel(path, { valueEncoding: 'view' });
  try {
    const stored = await storedIn(store);
    if (!hasCopy || stored.applied >= logBegin) return { store, ...stored };
    throw new HoldfastError('CORRUPT', 'the state ends before the log begins');
  } catch (error) {
    await store.close();
    throw error;
  }
}

/** Reads and checks everything. Throws CORRUPT, or what level does. */
async function storedIn(store: Store): Promise<Stored> {
  const state = new RegistryState();
  const seals = new Seals();
  let head: Head = { applied: 0, digest: seals.digest };
  for await (const [key, sealed] of store.iterator()) {
    const value = unseal(key, sealed);
    if (key === HEAD_KEY) {
      head = decode<Head>(value);
      continue;
    }
    state.load(key.slice(RECORD_PREFIX.length), value);
    seals.set(key, sealOf(sealed));
  }
  if (sameDigest(seals.digest, head.digest)) return { state, applied: head.applied, seals };
  throw new HoldfastError('CORRUPT', 'records are missing or of another time');
}
