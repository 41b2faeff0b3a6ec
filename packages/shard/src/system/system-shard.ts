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
import { codeOf, decode, encode, HoldfastError, levelOf } from '@holdfast/protocol';
import {
  checkRegistryCommand,
  type RecordChange,
  type RegistryCommand,
  type RegistryResult,
  RegistryState,
} from '@holdfast/registry';
import {
  type DigestValue,
  EnospcRetry,
  hadNoSpace,
  packFrames,
  SecondCopy,
  StateDigest,
  sameDigest,
  unpackFrames,
} from '@holdfast/state-store';
import type { Level } from 'level';
import { whyInvalid } from '../invalid-entries.ts';

/** The key of the record that stores the applied index and the digest of all other records. */
const HEAD_KEY = 'head';
const RECORD_PREFIX = 'r/';
/** Milliseconds for which changes are gathered before they are written. */
const WRITE_BACK_MS = 200;
/** Records that may wait to be written; the whole state of a large cluster is a few times that. */
const STAGED_RECORDS_MAX = 10_000;

type Store = Level<string, Uint8Array>;
type Write =
  | { readonly type: 'put'; readonly key: string; readonly value: Uint8Array }
  | { readonly type: 'del'; readonly key: string };

/** The value under HEAD_KEY. */
interface Head {
  readonly applied: number;
  readonly digest: DigestValue;
}

/** The state as it is stored on disk. */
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

  /** A seal of undefined means that the record was deleted. */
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
  /** Called with a description when the copy on disk is damaged. */
  readonly onDamage?: (problem: string) => void;
  /** Whether no other peer has the state, so the disk must keep a second copy. Default: false. */
  readonly isOnlyCopy?: () => boolean;
  /** The last entry that was compacted out of the log. The state must include it. Default: 0. */
  readonly logBegin?: number;
}

const DEFAULTS = { onDamage: () => {}, isOnlyCopy: () => false, logBegin: 0 };

/** Called with the state after entries were applied, or a new state was installed. */
export type StateListener = (state: RegistryState) => void;

/**
 * Applies entries in memory at once, and writes back later. The records changed by many entries go
 * to disk with the applied index in one fsynced batch, so after a crash the log is replayed from
 * exactly there. Every batch is fsynced, because LevelDB starts new log files without flushing old
 * ones: a power cut could otherwise keep a later batch and lose an earlier one.
 *
 * Each record carries a seal (sealed-value.ts), and the head carries the digest of all. A state
 * that does not match is set aside, and fetched again from another peer.
 */
export class SystemShard {
  readonly #store: Store;
  readonly #freeSpace: EnospcRetry;
  #state: RegistryState;
  #applied: number;
  /** Includes the staged records. */
  #seals: Seals;
  /** Sealed values that await writing, by key. Undefined marks a deletion. */
  #staged = new Map<string, Uint8Array | undefined>();
  /** Resolves when all writes that were asked for are over. */
  #writing: Promise<void> = Promise.resolve();
  /** The queued write that has not begun. It takes everything that is staged by then. */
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
    const enospcRetry = new EnospcRetry(path);
    this.#freeSpace = enospcRetry;
    this.#copy = new SecondCopy({ path, enospcRetry, isOnlyCopy, isInvalid: () => this.#isClosed });
    this.#store = store;
    this.#state = state;
    this.#applied = applied;
    this.#seals = seals;
    this.#onDamage = onDamage;
  }

  /** Opens or makes the state at `path`; a damaged one is set aside. Throws DISK_FAILED, NEWER_FORMAT. */
  static async open(path: string, options: SystemShardOptions = {}): Promise<SystemShard> {
    const all = { ...DEFAULTS, ...options };
    try {
      const open = (): Promise<Stored & { store: Store }> => openReaching(path, all.logBegin);
      const opened = await openSoundLevel(path, {
        open,
        onDamage: (problem) => all.onDamage(`the system shard: ${problem}`),
      });
      const shard = new SystemShard(path, opened, all);
      void shard.#renewSecondCopy();
      return shard;
    } catch (cause) {
      if (codeOf(cause) === 'NEWER_FORMAT') throw cause;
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
      await this.#enqueue(() => this.#writeAgain());
    }
  }

  /** Entries are applied meanwhile, so state and seals are taken in one step. */
  async #writeAgain(): Promise<void> {
    const keys = await this.#store.keys().all();
    const { batch, seals } = replacementOf(keys, this.#state, this.#applied);
    this.#seals = seals;
    await this.#store.batch(batch, { sync: true });
  }

  /** The result of all commands applied so far. Installing a state replaces this object. */
  get state(): RegistryState {
    return this.#state;
  }

  /** Index of the last entry that was applied. */
  get applied(): number {
    return this.#applied;
  }

  /** Listens for applied entries, and returns a function that unsubscribes. */
  onApplied(listener: StateListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Applies entries in order; result i belongs to entry i. It stops before one that this build does not know. */
  apply(
    entries: readonly { readonly index: number; readonly data: Uint8Array }[],
  ): readonly RegistryResult[] {
    const unknown = entries.findIndex(({ data }) => whyInvalid(data, checkRegistryCommand));
    const known = unknown < 0 ? entries : entries.slice(0, unknown);
    const results = known.map(({ data }) => this.#applyOne(data));
    this.#applied = known.at(-1)?.index ?? this.#applied;
    this.#stage(this.#state.takeChanges());
    for (const listener of this.#listeners) listener(this.#state);
    return results;
  }

  /** See StateMachine.refusalOf. */
  refusalOf(data: Uint8Array): RegistryResult | undefined {
    const level = (): number => levelOf(this.#state.cluster);
    return whyInvalid(data, (command) => checkRegistryCommand(command, level));
  }

  #applyOne(data: Uint8Array): RegistryResult {
    // A value of the right type may still be senseless. Every replica refuses it in the same way. None may crash on it.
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
    this.#timer ??= setTimeout(() => void this.#write(), WRITE_BACK_MS);
  }

  /** Writes all staged records once the disk has free space. Calls during a write coalesce. */
  #write(): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#nextWrite ??= this.#enqueue(() => {
      this.#nextWrite = undefined;
      return this.#writeStaged();
    });
    return this.#nextWrite;
  }

  /** One write at a time: the head of a batch counts the records of all batches before it. */
  #enqueue(write: () => Promise<void>): Promise<void> {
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
    const written = this.#freeSpace.wait().then(() => this.#store.batch(batch, { sync: true }));
    await written.catch((cause: unknown) => {
      const message = 'the state of the system shard cannot be written';
      this.#failure = hadNoSpace(cause)
        ? cause // the shard is closing; the log will be replayed
        : new HoldfastError('DISK_FAILED', message, { cause });
    });
  }

  /** Resolves when more can be applied. Throws DISK_FAILED. */
  async settled(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#staged.size > STAGED_RECORDS_MAX) await this.#writing;
  }

  /** Makes the state durable. Returns the index up to which the log can go. Throws DISK_FAILED. */
  async flushed(): Promise<number> {
    const applied = this.#applied;
    await this.#flush();
    return (await this.#renewSecondCopy()) ? applied : 0;
  }

  async #flush(): Promise<void> {
    await this.#write();
    await this.settled();
  }

  /**
   * Renews the second copy, if one is needed. Returns false if that fails; the old copy then stays.
   */
  async #renewSecondCopy(): Promise<boolean> {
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

  /** Replaces the state with one from the leader, durably. On CORRUPT, nothing has changed. */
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
      if (codeOf(cause) === 'NEWER_FORMAT') throw cause;
      throw new HoldfastError(
        'CORRUPT',
        'the state of the system shard that the leader sent is malformed',
        {
          cause,
        },
      );
    }
    await this.#flush();
    await this.#enqueue(async () => {
      const { batch, seals } = replacementOf(await this.#store.keys().all(), state, meta.index);
      await this.#store.batch(batch, { sync: true });
      this.#seals = seals;
      this.#state = state;
      this.#applied = meta.index;
    });
    for (const listener of this.#listeners) listener(state);
  }

  async close(): Promise<void> {
    this.#freeSpace.close();
    try {
      await this.#flush();
    } catch (error) {
      if (!hadNoSpace(error)) throw error;
    }
    this.#isClosed = true;
    await this.#copy.ended();
    await this.#store.close();
  }
}

/** Builds the batch that replaces a stored state, whose keys are `keys`, with `state`. */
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

/** Reads and checks everything. Throws CORRUPT, or LevelDB's own errors. */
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
