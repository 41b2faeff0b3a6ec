/** The chunks of one cluster in a bucket. */
import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import {
  azureAccount,
  credentialChain,
  refusalAdvice,
  regionIn,
  type Store,
  storeAt,
} from '@holdfast/object-store';
import {
  type BucketAccess,
  type ChunkId,
  codeOf,
  describeFailure,
  HoldfastError,
  isChunkId,
  type PeerNumber,
} from '@holdfast/protocol';
import { RecentChunks } from './recent-chunks.ts';
import { sealChunk, unsealChunk } from './sealed-chunk.ts';

/** A program waits for a read, and the next replica tries too. So a store gets about two seconds to recover, and ten to send a byte. */
const PATIENCE = { retry: { attempts: 5, firstPauseMs: 125, pauseMsMax: 1_000 }, idleMs: 10_000 };
const RECENT_BYTES_MAX = 64 * 2 ** 20;
/** What S3 and Azure answer when only the object is missing, and not the bucket. */
const NO_OBJECT: readonly unknown[] = ['NoSuchKey', 'BlobNotFound'];

/** 32 bytes each, which only the cluster's peers know. */
export interface BucketSecrets {
  /** Seals new objects. */
  readonly present: Uint8Array;
  /** All that may have sealed an object, the likeliest first. */
  readonly all: readonly Uint8Array[];
}

/** What {@link ChunkBucket} works with. */
export interface ChunkBucketOptions {
  readonly store: Store;
  /** The bucket's address, for messages. */
  readonly place: string;
  readonly clusterId: string;
  /** Is asked for each object, since they change when the authority is replaced. */
  readonly secrets: () => BucketSecrets;
  /** Ends all requests. */
  readonly signal: AbortSignal;
}

/** A chunk as a listing of the bucket shows it. */
export interface KeptChunk {
  readonly chunk: ChunkId;
  /** Of its object. */
  readonly bytes: number;
}

/** The store of a bucket. Without credentials of its own it takes this process's. Throws BAD_CONFIG. */
export function storeOfBucket({ place, credentials, endpoint, ...options }: BucketAccess): Store {
  const variables = Object.keys(credentials).length > 0 ? credentials : process.env;
  const sleep = (ms: number, signal?: AbortSignal) => delay(ms, undefined, signal && { signal });
  return storeAt(place, {
    ...options,
    region: options.region ?? regionIn(variables),
    ...PATIENCE,
    surroundings: { nowMs: Date.now, random: Math.random, sleep },
    account: () => azureAccount(variables, endpoint),
    credentials: credentialChain(variables),
  });
}

/** Every method throws BUCKET_FAILED when the store does not answer, or refuses. That says nothing about the objects. */
export class ChunkBucket {
  readonly #options: ChunkBucketOptions;
  readonly #folder: string;
  readonly #marks: string;
  readonly #recent = new RecentChunks(RECENT_BYTES_MAX);
  readonly #holders: string;
  /** What {@link sign} may have written last: a put that has failed can still have arrived. */
  #signatures: string[] = [];
  #hasSigned = false;

  constructor(options: ChunkBucketOptions) {
    this.#options = options;
    this.#folder = `${options.clusterId}/chunks/`;
    this.#marks = `${options.clusterId}/incarnations/`;
    this.#holders = `${options.clusterId}/holders`;
  }

  /** See Store.keepsVersions. It is known after {@link prove}. */
  get keepsVersions(): boolean {
    return this.#options.store.keepsVersions === true;
  }

  /** When it resolves, the bucket has an object that was read back and gave exactly these bytes. A damaged one is overwritten. */
  async keep(chunk: ChunkId, bytes: Uint8Array): Promise<void> {
    const { secrets, signal } = this.#options;
    const object = await sealChunk(chunk, bytes, secrets().present);
    // It is not deleted first: a deletion that the store gets late would take the good object.
    for (const overwrite of [false, true]) {
      await this.#ask((store) => store.put(this.#folder + chunk, object, { signal, overwrite }));
      const kept = await this.#download(chunk);
      if (kept instanceof Uint8Array && Buffer.compare(kept, bytes) === 0) return;
      // It opens, so a peer has put it there. Nobody can tell which of the two is right.
      if (kept instanceof Uint8Array)
        throw new HoldfastError('CORRUPT', `the bucket has other bytes for chunk ${chunk}`);
    }
    throw this.#failure('it does not give back what it was given');
  }

  /** Whether there is an object of the chunk. False too when the whole bucket is gone. */
  async has(chunk: ChunkId): Promise<boolean> {
    const { signal } = this.#options;
    return (await this.#ask((store) => store.size(this.#folder + chunk, signal))) !== undefined;
  }

  /** A whole chunk, which the caller must not change. Throws CORRUPT if its object is missing or damaged. */
  read(chunk: ChunkId): Promise<Uint8Array> {
    return this.#recent.get(chunk, async () => {
      const bytes = await this.#download(chunk);
      if (bytes instanceof Uint8Array) return bytes;
      const message = `the object of chunk ${chunk} in the bucket ${this.#options.place} is ${bytes}`;
      throw new HoldfastError('CORRUPT', `${message}; 'holdfast fsck --read-data' names the files`);
    });
  }

  /** Whether the object of a chunk is missing or, with `readData`, damaged. */
  async isLost(chunk: ChunkId, readData: boolean): Promise<boolean> {
    if (!readData && (await this.has(chunk))) return false;
    return typeof (await this.#download(chunk)) === 'string';
  }

  /** All chunks whose ids begin with `prefix`, in any order. */
  async *list(prefix = ''): AsyncGenerator<KeptChunk> {
    for await (const { name, bytes } of this.#namesIn(this.#folder + prefix)) {
      const chunk = prefix + name;
      if (isChunkId(chunk)) yield { chunk, bytes };
    }
  }

  /** Deletes the object of a chunk, if there is one. */
  remove(chunk: ChunkId): Promise<void> {
    return this.#ask((store) => store.delete(this.#folder + chunk, this.#options.signal));
  }

  /** Writes, reads, lists and deletes an object, to find out whether all that is allowed. */
  async prove(): Promise<void> {
    const { clusterId, signal } = this.#options;
    const key = `${clusterId}/trials/${randomBytes(8).toString('hex')}`;
    await this.#ask(async (store) => {
      await store.put(key, Buffer.from(key), { signal });
      await store.get(key, undefined, signal);
      await store.list(key, signal)[Symbol.asyncIterator]().next();
      await store.delete(key, signal);
    });
  }

  /** Leaves the mark of an incarnation of the cluster, which says that it may need objects. */
  async mark(name: string): Promise<void> {
    const { signal } = this.#options;
    await this.#ask((store) => store.put(this.#marks + name, Buffer.from('\n'), { signal }));
  }

  /** Leaves a mark that is no incarnation's own: a cluster and its copy have the same. */
  markCopy(): Promise<void> {
    return this.mark('copy');
  }

  /**
   * Leaves a peer's signature, a new one each time. If another process has signed since the last call, it marks a copy.
   * That also shows virtual machines that were copied with their memory, and so have the boots of the originals.
   */
  async sign(peer: PeerNumber): Promise<void> {
    const key = `${this.#options.clusterId}/peers/${peer}`;
    const last = await this.#readNote(key);
    if (this.#hasSigned && last !== '' && !this.#signatures.includes(last)) await this.markCopy();
    // Such copies can draw the same random numbers.
    const signature = `${randomUUID()} ${Date.now()}`;
    this.#signatures.push(signature);
    await this.#writeNote(key, signature);
    this.#signatures = [signature];
    this.#hasSigned = true;
  }

  /** What {@link setHolders} was given last; none at first. */
  async holders(): Promise<string[]> {
    return (await this.#readNote(this.#holders)).split('\n').filter((line) => line !== '');
  }

  /** Notes who may delete objects, by names of one line each. */
  setHolders(names: readonly string[]): Promise<void> {
    return this.#writeNote(this.#holders, `${names.join('\n')}\n`);
  }

  /** All marks but this one. */
  async marksBesides(own: string): Promise<string[]> {
    const marks: string[] = [];
    for await (const { name } of this.#namesIn(this.#marks)) if (name !== own) marks.push(name);
    return marks;
  }

  /** Leaves this mark, and removes all others. An incarnation that still runs leaves its own again. */
  async claim(own: string): Promise<void> {
    await this.mark(own);
    for (const name of await this.marksBesides(own))
      await this.#ask((store) => store.delete(this.#marks + name, this.#options.signal));
  }

  /** Empty if there is none. */
  async #readNote(key: string): Promise<string> {
    const { signal } = this.#options;
    const bytes = await this.#ask((store) =>
      store.get(key, undefined, signal).catch(unlessNoObject),
    );
    return Buffer.from(bytes ?? []).toString();
  }

  async #writeNote(key: string, text: string): Promise<void> {
    const { signal } = this.#options;
    await this.#ask((store) => store.put(key, Buffer.from(text), { signal, overwrite: true }));
  }

  async *#namesIn(folder: string): AsyncGenerator<{ name: string; bytes: number }> {
    const { store, signal } = this.#options;
    try {
      for await (const { key, bytes } of store.list(folder, signal))
        yield { name: key.slice(folder.length), bytes };
    } catch (cause) {
      throw this.#failure(describeFailure(cause), cause);
    }
  }

  async #download(chunk: ChunkId): Promise<Uint8Array | 'missing' | 'damaged'> {
    const { secrets, signal } = this.#options;
    const object = await this.#ask((store) =>
      store.get(this.#folder + chunk, undefined, signal).catch(unlessNoObject),
    );
    if (object === undefined) return 'missing';
    for (const secret of secrets().all) {
      const bytes = await unsealChunk(chunk, object, secret);
      if (bytes !== undefined) return bytes;
    }
    return 'damaged';
  }

  async #ask<T>(request: (store: Store) => Promise<T>): Promise<T> {
    try {
      return await request(this.#options.store);
    } catch (cause) {
      throw this.#failure(describeFailure(cause), cause);
    }
  }

  #failure(why: string, cause?: unknown): HoldfastError {
    const { place } = this.#options;
    const message = `the bucket ${place} cannot be used: ${why}${adviceOn(cause, place)}`;
    return new HoldfastError('BUCKET_FAILED', message, { cause });
  }
}

/** The way out of the usual mistakes, to append to a store's refusal. */
function adviceOn(error: unknown, place: string): string {
  if (!(error instanceof HoldfastError)) return '';
  const { reason } = error.detail;
  if (reason === 'NoSuchBucket' || reason === 'ContainerNotFound')
    return '; correct its name, or make it with the tools of the store';
  const advice = error.code === 'ENOSPC' ? undefined : refusalAdvice(error, place);
  return advice === undefined ? '' : `; ${advice}`;
}

function unlessNoObject(error: unknown): undefined {
  const isNoObject =
    codeOf(error) === 'NOT_FOUND' && NO_OBJECT.includes((error as HoldfastError).detail['reason']);
  if (!isNoObject) throw error;
}
