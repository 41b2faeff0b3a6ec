/** The cluster's bucket, as this peer knows it. */
import { isDeepStrictEqual } from 'node:util';
import {
  type BucketAccess,
  type ChunkId,
  type ClusterMap,
  codeOf,
  describeFailure,
  HoldfastError,
  levelOf,
  type PeerNumber,
} from '@holdfast/protocol';
import type { ChunkPeers } from '@holdfast/repair';
import {
  type Log,
  type OnFailure,
  type Rounds,
  sharingRuns,
  type Workers,
} from '@holdfast/runtime';
import type { Registry } from '@holdfast/shard/system/registry';
import { askBoots, askStubs } from './bucket-calls.ts';
import { renewHold } from './bucket-hold.ts';
import { type BucketOwner, openBucket, readBucketNote, writeBucketNote } from './bucket-note.ts';
import { markOf } from './incarnation-mark.ts';
import type { ChunkBucket } from './objects/chunk-bucket.ts';

/** Milliseconds between two questions to the registry, and to a bucket that works. */
const LOOK_MS = 5_000;
const PROBE_MS = 60_000;
/** Milliseconds after which a download makes the bucket suspect, and fails if it is known not to work. */
const SLOW_MS = 3_000;

/** What {@link KnownBucket} works with. */
export interface KnownBucketParts {
  readonly self: PeerNumber;
  readonly config: { readonly dataDirectory: string };
  /** It changes in place when the authority is replaced. */
  readonly identity: BucketOwner & { readonly authority: { readonly key: string } };
  readonly map: { readonly current: ClusterMap | undefined };
  readonly registry: Pick<Registry, 'view'>;
  readonly log: Log;
  readonly workers: Workers;
  readonly stopping: AbortSignal;
  readonly call: ChunkPeers['call'];
  /** Whether this peer has a stub. */
  readonly hasStubs: () => boolean;
}

/** Follows the registry, and watches whether the bucket works. A peer that has stubs never forgets their bucket. */
export class KnownBucket {
  readonly #parts: KnownBucketParts;
  readonly #rounds: Rounds;
  #known: { readonly access: BucketAccess; readonly bucket: ChunkBucket } | undefined;
  /** Whether the registry named a bucket when it last answered. */
  #isNamed = false;
  #failure: string | undefined;
  #probeAtMs = 0;
  #replaced = new AbortController();

  private constructor(parts: KnownBucketParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add(
      'bucket-settings',
      LOOK_MS,
      (_, failed) => this.#round(failed),
      'registry',
    );
  }

  /** With what the data directory has noted. A damaged note is written anew when the registry answers. */
  static async open(parts: KnownBucketParts): Promise<KnownBucket> {
    const known = new KnownBucket(parts);
    try {
      const access = await readBucketNote(parts.config.dataDirectory);
      known.#known = access && { access, bucket: await known.other(access) };
    } catch (error) {
      parts.log.warn({ event: 'bucket.note-damaged', error });
    }
    return known;
  }

  start(): void {
    this.#rounds.start();
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }

  /** Its place is durably noted on this peer. Undefined while there is none. */
  get current(): ChunkBucket | undefined {
    return this.#known?.bucket;
  }

  /** Aborts when {@link current} changes. */
  get replaced(): AbortSignal {
    return this.#replaced.signal;
  }

  /** Why the bucket did not work when it was last tried. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** The bucket, for a chunk that is said to be there. Throws BUCKET_FAILED if the cluster has none, and outages of the registry. */
  async needed(): Promise<ChunkBucket> {
    if (this.current === undefined) await this.refresh();
    if (this.current !== undefined) return this.current;
    throw new HoldfastError(
      'BUCKET_FAILED',
      "the cluster has no bucket any more; 'holdfast bucket set' names it again",
    );
  }

  /** Resolves if the registry still names this bucket. Throws CONFLICT, and as {@link refresh}. */
  async confirm(bucket: ChunkBucket): Promise<void> {
    await this.refresh();
    if (!this.#isNamed || this.current !== bucket)
      throw new HoldfastError('CONFLICT', 'the bucket was replaced or removed');
  }

  /** This cluster's chunks at any place. Throws BAD_CONFIG. */
  other(access: BucketAccess): Promise<ChunkBucket> {
    const { identity, map, stopping } = this.#parts;
    const owner = (): BucketOwner => ({
      clusterId: identity.clusterId,
      authorityKeys: identity.authorityKeys,
      // A peer takes a new authority as its own only when the others have its key. Builds of level 3 try only the first key.
      sealingKey: levelOf(map.current) >= 4 ? identity.authority.key : undefined,
    });
    return openBucket(access, owner, stopping);
  }

  /** See renewHold. It cannot be told before feature level 3, so nothing is deleted until an upgrade is finished. */
  async renewHold(bucket: ChunkBucket): Promise<boolean | undefined> {
    const { map, call } = this.#parts;
    if (levelOf(map.current) < 3) return undefined;
    return renewHold(bucket, await askBoots(call, map.current));
  }

  /** Makes this cluster the holder, and removes the marks of all others. Throws as {@link needed}. */
  async claim(): Promise<void> {
    const { map, call } = this.#parts;
    await this.refresh();
    const bucket = await this.needed();
    if (levelOf(map.current) >= 3)
      await bucket.setHolders((await askBoots(call, map.current)).boots);
    await bucket.claim(markOf(map.current));
  }

  /** See askStubs. */
  stubs(peers: readonly PeerNumber[], prefix: string): Promise<ReadonlySet<ChunkId>> {
    return askStubs(this.#parts.call, peers, prefix);
  }

  /** A whole chunk, for a reader. Throws as {@link needed} and ChunkBucket.read. */
  async fetch(chunk: ChunkId): Promise<Uint8Array> {
    const bucket = await this.needed();
    const slow = Promise.withResolvers<never>();
    const timer = setTimeout(() => {
      this.#probeAtMs = 0;
      this.#rounds.keepPace();
      if (this.#failure !== undefined)
        slow.reject(new HoldfastError('BUCKET_FAILED', this.#failure));
    }, SLOW_MS);
    try {
      return await Promise.race([bucket.read(chunk), slow.promise]);
    } catch (error) {
      this.doubt(error);
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  /** Takes note of what a request has thrown. A bucket that has failed counts as failing until a trial succeeds. */
  doubt(error: unknown): void {
    const { log, stopping } = this.#parts;
    if (codeOf(error) !== 'BUCKET_FAILED' || stopping.aborted) return;
    if (this.#failure === undefined) log.warn({ event: 'bucket.failed', error });
    this.#failure = describeFailure(error);
    this.#rounds.keepPace();
  }

  /** Resolves when {@link current} is what the registry said after the call. Throws its outages, and the disk's errors. */
  readonly refresh = sharingRuns(async () => {
    const { registry, config, hasStubs } = this.#parts;
    const { bucket: access } = await registry.view({ view: 'bucket' });
    this.#isNamed = access !== undefined;
    if (isDeepStrictEqual(access, this.#known?.access) || (access === undefined && hasStubs()))
      return;
    const known = access && { access, bucket: await this.other(access) };
    await writeBucketNote(config.dataDirectory, access);
    this.#known = known;
    this.#failure = undefined;
    this.#probeAtMs = 0;
    this.#replaced.abort();
    this.#replaced = new AbortController();
  });

  async #round(failed: OnFailure): Promise<number> {
    if (levelOf(this.#parts.map.current) < 2) return LOOK_MS;
    await this.refresh().catch(failed);
    if (this.#failure !== undefined || performance.now() >= this.#probeAtMs) await this.#probe();
    return LOOK_MS;
  }

  /** A bucket that has failed must take an object again: one that is full still answers a question. */
  async #probe(): Promise<void> {
    const { self, map, log } = this.#parts;
    try {
      if (this.#failure !== undefined) await this.current?.prove();
      await this.current?.mark(markOf(map.current));
      await this.current?.sign(self);
      if (this.#failure !== undefined) log.info({ event: 'bucket.back' });
      this.#failure = undefined;
      this.#probeAtMs = performance.now() + PROBE_MS;
    } catch (error) {
      this.doubt(error);
    }
  }
}
