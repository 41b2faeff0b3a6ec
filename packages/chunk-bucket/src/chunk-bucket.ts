/** The chunks of one cluster in a bucket. */
import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { azureAccount, credentialChain, type Store, storeAt } from '@holdfast/object-store';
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

/** What {@link ChunkBucket} works with. */
export interface ChunkBucketOptions {
  readonly store: Store;
  /** The bucket's address, for messages. */
  readonly place: string;
  readonly clusterId: string;
  /** 32 bytes that only the cluster's peers know. */
  readonly secret: Uint8Array;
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
  #hasSigned = false;

  constructor(options: ChunkBucketOptions) {
    this.#options = options;
    this.#folder = `${options.clusterId}/chunks/`;
    this.#marks = `${options.clusterId}/incarnations/`;
  }

  /** When it resolves, the bucket has an object that was read back and gave exactly these bytes. A damaged one is overwritten. */
  async keep(chunk: ChunkId, bytes: Uint8Array): Promise<void> {
    const { secret, signal } = this.#options;
    const object = await sealChunk(chunk, bytes, secret);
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

  /** All chunks, in any order. */
  async *list(): AsyncGenerator<KeptChunk> {
    for await (const { name, bytes } of this.#namesIn(this.#folder))
      if (isChunkId(name)) yield { chunk: name, bytes };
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

  /**
   * Notes which process runs a peer. If another has done so since the last call, a copy of the cluster runs too, such as one of its
   * virtual machines. Both have the same mark, and each would delete what only the other needs, so a further mark is left.
   */
  async sign(peer: PeerNumber, run: string): Promise<void> {
    const { clusterId, signal } = this.#options;
    const key = `${clusterId}/peers/${peer}`;
    const last = await this.#ask((store) =>
      store.get(key, undefined, signal).catch(unlessNoObject),
    );
    if (last === undefined || Buffer.from(last).toString() !== run) {
      if (last !== undefined && this.#hasSigned) await this.mark('copy');
      await this.#ask((store) => store.put(key, Buffer.from(run), { signal, overwrite: true }));
    }
    this.#hasSigned = true;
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
    const { secret, signal } = this.#options;
    const object = await this.#ask((store) =>
      store.get(this.#folder + chunk, undefined, signal).catch(unlessNoObject),
    );
    return object === undefined
      ? 'missing'
      : ((await unsealChunk(chunk, object, secret)) ?? 'damaged');
  }

  async #ask<T>(request: (store: Store) => Promise<T>): Promise<T> {
    try {
      return await request(this.#options.store);
    } catch (cause) {
      throw this.#failure(describeFailure(cause), cause);
    }
  }

  #failure(why: string, cause?: unknown): HoldfastError {
    const message = `the bucket ${this.#options.place} cannot be used: ${why}${adviceOn(cause)}`;
    return new HoldfastError('BUCKET_FAILED', message, { cause });
  }
}

/** The way out of the usual mistakes, to append to a store's refusal. */
function adviceOn(error: unknown): string {
  if (!(error instanceof HoldfastError)) return '';
  const { reason } = error.detail;
  if (reason === 'NoSuchBucket' || reason === 'ContainerNotFound')
    return '; correct its name, or make it with the tools of the store';
  return error.code === 'FORBIDDEN'
    ? '; check the credentials, and that they may list, read, write and delete there'
    : '';
}

function unlessNoObject(error: unknown): undefined {
  const isNoObject =
    codeOf(error) === 'NOT_FOUND' && NO_OBJECT.includes((error as HoldfastError).detail['reason']);
  if (!isNoObject) throw error;
}
