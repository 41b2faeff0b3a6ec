/** Reads archived chunks for an export without a cluster. It changes nothing in the bucket. */

import { openBucket, readBucketNote } from '@holdfast/cold-tier/bucket-note';
import type { ChunkBucket } from '@holdfast/cold-tier/objects/chunk-bucket';
import { type ChunkId, codeOf, describeFailure } from '@holdfast/protocol';
import { readIdentity } from '../membership/identity.ts';

/** Milliseconds for which a bucket that has failed is not asked: each of thousands of blocks would wait for it. */
const REST_MS = 30_000;

/** The bucket that some data directories name. They have its credentials and its key. */
export class StoppedBucket {
  readonly #directories: readonly string[];
  readonly #signal: AbortSignal;
  #bucket: Promise<ChunkBucket | undefined> | undefined;
  #restsUntilMs = 0;
  #failure: string | undefined;

  /** `directories`: the one that ran last first. */
  constructor(directories: readonly string[], signal: AbortSignal) {
    this.#directories = directories;
    this.#signal = signal;
  }

  /** Why some chunk could not be asked for. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** Undefined if there is no bucket, or it does not give the chunk. Throws the signal's reason. */
  async read(chunk: ChunkId): Promise<Uint8Array | undefined> {
    if (performance.now() < this.#restsUntilMs) return undefined;
    this.#bucket ??= this.#open();
    try {
      return await (await this.#bucket)?.read(chunk);
    } catch (error) {
      this.#signal.throwIfAborted();
      if (codeOf(error) === 'CORRUPT') return undefined;
      this.#failure = describeFailure(error);
      this.#restsUntilMs = performance.now() + REST_MS;
      return undefined;
    }
  }

  /** What is damaged in one directory may be whole in the next. */
  async #open(): Promise<ChunkBucket | undefined> {
    const all = <T>(read: (path: string) => Promise<T>) =>
      Promise.all(this.#directories.map((path) => read(path).catch(() => undefined)));
    const access = (await all(readBucketNote)).find((one) => one !== undefined);
    if (access === undefined) return undefined;
    const identities = (await all(readIdentity)).filter((one) => one?.authority);
    const clusterId = identities[0]?.clusterId;
    // A host that has missed a replacement of the authority lacks the newest key.
    const authorityKeys = identities.map((one) => one?.authorityKeys).join('');
    if (clusterId !== undefined)
      return openBucket(access, () => ({ clusterId, authorityKeys }), this.#signal);
    this.#failure =
      'archived data cannot be read, because no given directory has its identity whole';
    return undefined;
  }
}
