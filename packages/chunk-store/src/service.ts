/** The methods `chunk.*`, by which clients and other peers read and write this peer's chunks. */
import { randomBytes } from 'node:crypto';
import {
  type ChunkId,
  DISK_CLASSES,
  type Epoch,
  HoldfastError,
  isChunkId,
  LIMITS,
  PARTITION_COUNT,
  type PartitionId,
  type PartLabel,
  type PeerNumber,
  partitionOf,
} from '@holdfast/protocol';
import { type PeerRole, RECEIVED_BODIES, type WireServer } from '@holdfast/wire';
import { nothing, shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { DigestRow } from './digests.ts';
import { Forwarder, type SendChunk } from './forwarder.ts';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import { labelOf } from './parts/part-records.ts';
import type { PeerStore } from './peer-store.ts';
import { ReadGate } from './read-gate.ts';
import { CHUNK_STUB, stubIn } from './stubs.ts';

/** Chunks of one listing, and that one call names. */
const LIST_COUNT_MAX = 10_000;
const NAMED_COUNT_MAX = 10_000;
/** Peers that get a chunk from the first of its seven replicas. */
const FORWARDS_MAX = 6;

const CHUNK = z.custom<ChunkId>(isChunkId, 'a chunk has an id of 32 hexadecimal digits');
const EPOCH = z.int().min(0) as unknown as z.ZodType<Epoch>;
const PARTITION = z
  .int()
  .min(0)
  .max(PARTITION_COUNT - 1) as unknown as z.ZodType<PartitionId>;
const PEER = z.int().min(1) as unknown as z.ZodType<PeerNumber>;
const BYTES = z.int().min(0).max(LIMITS.chunkBytesMax);
/** Of a restricted client. The server's gate has checked it. */
const TICKET = z.string().max(64).optional();
const READ = shapeOf(
  z.strictObject({ chunk: CHUNK, offset: BYTES, length: BYTES, ticket: TICKET }),
);
const CLAIM = z.strictObject({ holder: z.string().min(1).max(32), keepBytes: z.int().min(0) });
const WRITE = shapeOf(
  z.strictObject({
    chunk: CHUNK,
    epoch: EPOCH,
    copies: z.int().min(0).max(255).optional(),
    claim: CLAIM.optional(),
    /** From a peer, in place of the bytes. Since feature level 2. */
    stub: CHUNK_STUB.optional(),
    /** Of a volume that is pinned, which it can be since feature level 2. */
    class: z.enum(DISK_CLASSES).optional(),
    /** The other replicas, if this peer is to pass the chunk on to them. Since feature level 3. */
    forward: z.array(PEER).max(FORWARDS_MAX).optional(),
  }),
);
const FORWARDED = shapeOf(z.strictObject({ chunk: CHUNK, to: PEER }));
const PLACE = shapeOf(z.strictObject({ chunk: CHUNK }));
const LIST = shapeOf(
  z.strictObject({
    partition: PARTITION,
    after: z.union([z.literal(''), CHUNK]),
    count: z.int().min(1).max(LIST_COUNT_MAX),
  }),
);
const CHUNKS = shapeOf(z.strictObject({ chunks: z.array(CHUNK).max(NAMED_COUNT_MAX) }));
const DIGEST = shapeOf(
  z.strictObject({ instance: z.string().max(16), version: z.int().min(0) }).partial(),
);

/** A write as it is asked for. */
export interface ChunkWrite {
  readonly chunk: ChunkId;
  /** Of the writer's map. */
  readonly epoch: Epoch;
  readonly role: PeerRole;
}

/** What a store's peer knows of the cluster, and the store does not. */
export interface ChunkRules {
  /** Epoch of the newest map seen; 0 before there is one. */
  readonly epoch: () => number;
  /** Throws STALE_MAP or CHUNK_FREED for a chunk that must not be stored here (any more). */
  readonly admit: (write: ChunkWrite) => void;
  /** Told of chunks that the cluster has given up, before they are deleted. */
  readonly givenUp: (chunks: readonly ChunkId[]) => void;
  /** See BulkGate.isYielding. Writers are told, and send less at a time. */
  readonly isYielding?: () => boolean;
}

/** Where a caller of `chunk.digest` got to the last time. */
export interface DigestRequest {
  readonly instance: string;
  readonly version: number;
}

/** Digests of the partitions that changed since. Another instance: of all that are not empty. */
export interface DigestAnswer extends DigestRequest {
  /** Of the answering peer's map: a write admitted under an older one is in the digests. */
  readonly epoch: number;
  readonly digests: readonly DigestRow[];
}

/** Answer of `chunk.verify`: copies that the chunk is to have; undefined when it is not here, or not sound. */
export interface Verified {
  readonly copies: number | undefined;
}

/** Answer of `chunk.kept`: those of the chunks that are here, and not known to be damaged. */
export interface KeptAnswer {
  /** Copies and stubs. */
  readonly chunks: readonly ChunkId[];
  readonly parts?: readonly (readonly [ChunkId, PartLabel])[];
  /** The other chunks may lie on that disk. */
  readonly hasDiskOut?: true;
}

const NO_RULES: ChunkRules = { epoch: () => 0, admit: () => {}, givenUp: () => {} };

/** A whole chunk from the bucket. Throws BUCKET_FAILED, CORRUPT. */
type FetchChunk = (chunk: ChunkId) => Promise<Uint8Array>;

const NO_BUCKET: FetchChunk = () => Promise.reject(new HoldfastError('BUCKET_FAILED'));

const NO_PEERS: SendChunk = () => Promise.reject(new HoldfastError('UNREACHABLE'));

/** How a store's peer reaches the bucket and the other peers. */
export interface ChunkRoutes {
  readonly fetch?: FetchChunk;
  readonly send?: SendChunk;
}

/** Serves a store to peers and clients: the methods `chunk.*`. */
export function serveChunks(
  server: WireServer,
  store: PeerStore,
  rules: ChunkRules = NO_RULES,
  { fetch = NO_BUCKET, send = NO_PEERS }: ChunkRoutes = {},
): void {
  serveWrites(server, store, rules, new Forwarder(send));
  serveReads(server, store);
  serveFetches(server, store, fetch);
  servePlaces(server, store);
  server.handle('chunk.list', ['node'], LIST, async ({ header: { partition, after, count } }) => {
    if (after !== '' && partitionOf(after) !== partition)
      throw new HoldfastError('BAD_REQUEST', 'a listing goes on after a chunk of its partition');
    return { header: await store.list(partition, after, count) };
  });
  server.handle('chunk.kept', ['node'], CHUNKS, async ({ header: { chunks } }) => ({
    header: keptAmong(store, chunks),
  }));
  server.handle('chunk.delete', ['node'], CHUNKS, async ({ header: { chunks } }) => {
    rules.givenUp(chunks);
    await store.delete(chunks);
    return { header: {} };
  });
  server.handle('chunk.undelete', ['node'], CHUNKS, async ({ header: { chunks } }) => {
    await store.undelete(chunks);
    return { header: {} };
  });
  server.handle('chunk.verify', ['node'], PLACE, async ({ header: { chunk } }) => {
    return { header: { copies: await store.wantedCopies.verified(chunk) } satisfies Verified };
  });
  server.handle('chunk.used', ['node', 'client'], CHUNKS, async ({ header: { chunks } }) => {
    await store.tiering?.used(chunks);
    return { header: {} };
  });
  server.handle('chunk.space', ['node', 'client'], nothing, async () => ({
    header: await store.space(),
  }));
}

function keptAmong(store: PeerStore, asked: readonly ChunkId[]): KeptAnswer {
  const [chunks, parts]: [ChunkId[], [ChunkId, PartLabel][]] = [[], []];
  const { damaged, hasDiskOut } = store;
  for (const chunk of asked) {
    const place = damaged.has(chunk) ? undefined : store.entry(chunk);
    if (place?.part !== undefined) parts.push([chunk, labelOf(place.part)]);
    else if (place !== undefined) chunks.push(chunk);
  }
  return { chunks, ...(parts.length > 0 && { parts }), ...(hasDiskOut && { hasDiskOut }) };
}

/** `chunk.part` is for rebuilding: a part answers with its stripe, whatever range is asked for. Since feature level 4. */
function serveReads(server: WireServer, store: PeerStore): void {
  const gate = new ReadGate(CHUNK_STORE_LIMITS);
  for (const method of ['chunk.read', 'chunk.part'])
    server.handle(method, ['node', 'client'], READ, async ({ header, connection, signal }) => {
      const { chunk, offset, length } = header;
      const onSent = await gate.enter(connection, length, signal);
      try {
        const found = await store.read(chunk, offset, length, method === 'chunk.part');
        const { bytes, chunkLength, copies, part } = found;
        const told = { length: chunkLength, copies, ...(part && { part }) };
        return { header: told, body: bytes, onSent };
      } catch (error) {
        onSent();
        throw error;
      }
    });
}

/** As `chunk.read`, but for a stub it asks the bucket. */
function serveFetches(server: WireServer, store: PeerStore, fetch: FetchChunk): void {
  // A gate of its own: reads from disks do not wait for those that wait for the bucket.
  const gate = new ReadGate(CHUNK_STORE_LIMITS);
  const read = async (chunk: ChunkId, offset: number, length: number): Promise<Uint8Array> => {
    try {
      return (await store.read(chunk, offset, length)).bytes;
    } catch (error) {
      if (stubIn(error) === undefined) throw error;
      // A copy, or a small answer would keep its whole chunk in memory until it is sent.
      return Buffer.from((await fetch(chunk)).subarray(offset, offset + length));
    }
  };
  server.handle('chunk.fetch', ['node', 'client'], READ, async ({ header, connection, signal }) => {
    const onSent = await gate.enter(connection, header.length, signal);
    try {
      return { header: {}, body: await read(header.chunk, header.offset, header.length), onSent };
    } catch (error) {
      onSent();
      throw error;
    }
  });
}

/** For clients on this host, which read there themselves. `copy` is undefined for a chunk that is not here. */
function servePlaces(server: WireServer, store: PeerStore): void {
  server.handle('chunk.place', ['node', 'client'], PLACE, async ({ header: { chunk } }) => {
    const copy = store.place(chunk);
    // Under another name, so that no client takes a part for the whole chunk.
    return { header: copy !== undefined && 'start' in copy ? { part: copy } : { copy } };
  });
}

function serveWrites(
  server: WireServer,
  store: PeerStore,
  rules: ChunkRules,
  forwarder: Forwarder,
): void {
  const instance = randomBytes(8).toString('hex');
  const underWay = new Set<Promise<unknown>>();
  server.handle(
    'chunk.write',
    ['node', 'client'],
    WRITE,
    async ({ header: { forward, ...header }, body, checksums, peer }) => {
      const { chunk, epoch, copies, claim } = header;
      rules.admit({ chunk, epoch, role: peer.role });
      const notes = header.class && { class: header.class };
      if (header.stub !== undefined && peer.role !== 'node')
        throw new HoldfastError('FORBIDDEN', 'only peers hand stubs over');
      const forwarding = forward && forwarder.forward({ header, body, checksums }, forward);
      const write =
        header.stub === undefined
          ? store.write(chunk, body, copies ?? 0, checksums, claim, notes)
          : store.writeStub(chunk, header.stub);
      underWay.add(write);
      await write.finally(() => underWay.delete(write));
      const hasAmpleSpace = await store.grantReservation(claim?.holder);
      const { freeBytes, totalBytes } = await store.space();
      const usedPart = 1 - freeBytes / Math.max(1, totalBytes);
      const second = Math.floor(Date.now() / 1000);
      void forwarding?.then((isDone) => isDone && RECEIVED_BODIES.release(body));
      const yielding = rules.isYielding?.() === true && { isYielding: true };
      return {
        header: { hasAmpleSpace, second, usedPart, ...yielding },
        isDoneWithBody: forwarding === undefined,
      };
    },
  );
  server.handle('chunk.forwarded', ['node', 'client'], FORWARDED, async ({ header }) => ({
    header: await forwarder.answerOf(header.chunk, header.to),
  }));
  server.handle('chunk.digest', ['node'], DIGEST, async ({ header: since }) => {
    const epoch = rules.epoch();
    // What was admitted under an older map must be counted, or it would be missed for good.
    await Promise.allSettled(underWay);
    const { version } = store.digests;
    const from = since.instance === instance ? (since.version ?? 0) : 0;
    const digests = store.digests.changedSince(from);
    return { header: { instance, version, epoch, digests } satisfies DigestAnswer };
  });
}
