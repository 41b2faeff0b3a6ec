/** What peers ask each other about the bucket. */
import type { DiskSet } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  isChunkId,
  LIMITS,
  type PeerNumber,
} from '@holdfast/protocol';
import type { ChunkPeers } from '@holdfast/repair';
import type { WireServer } from '@holdfast/wire';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import type { PeerBoots } from './bucket-hold.ts';

/** Milliseconds for a peer to name its boot, and to end its uploads and list a page of stubs. */
const BOOT_MS_MAX = 5_000;
const STUBS_MS_MAX = 120_000;

const STUBS = z.strictObject({
  prefix: z.string().regex(/^[0-9a-f]{2}$/),
  after: z.custom<ChunkId>(isChunkId, 'a chunk has an id of 32 hexadecimal digits').optional(),
});

interface StubPage {
  readonly stubs: readonly ChunkId[];
  /** Where the next page begins, if there is one. */
  readonly after?: ChunkId;
}

/** What {@link serveBucket} works with. */
export interface BucketServiceParts {
  readonly boot: () => Promise<string>;
  readonly store: Pick<DiskSet, 'list' | 'check'>;
  /** Resolves when this peer makes no more stubs for a while. */
  readonly pauseArchiving: () => Promise<void>;
}

/** Adds `bucket.boot` and `bucket.stubs`, for peers only. The second pauses archiving, so that its answer stays true. */
export function serveBucket(server: WireServer, parts: BucketServiceParts): void {
  const { boot, store, pauseArchiving } = parts;
  server.handle('bucket.boot', ['node'], shapeOf(z.strictObject({})), async () => ({
    header: { boot: await boot() },
  }));
  server.handle('bucket.stubs', ['node'], shapeOf(STUBS), async ({ header }) => {
    await pauseArchiving();
    // The index is ordered as text, so the prefix lies just before its first chunk.
    const { prefix, after = prefix as ChunkId } = header;
    const page = await store.list('all', after, LIMITS.knownChunksMax);
    const chunks = page.chunks.map(({ chunk }) => chunk).filter((id) => id.startsWith(prefix));
    const copies = await store.check.of(chunks, false);
    const stubs = chunks.filter((_, at) => copies[at] && 'isStub' in copies[at]);
    const last = page.end || chunks.length < page.chunks.length ? undefined : chunks.at(-1);
    return { header: { stubs, ...(last && { after: last }) } satisfies StubPage };
  });
}

/** The boots of the peers that answer, in the order of the map. */
export async function askBoots(
  call: ChunkPeers['call'],
  map: ClusterMap | undefined,
): Promise<PeerBoots> {
  const peers = map?.peers ?? [];
  const answers = await Promise.all(
    peers.map(({ number }) =>
      call<{ boot: string }>(number, 'bucket.boot', {}, { deadlineMs: BOOT_MS_MAX }).then(
        ({ header }) => header.boot,
        () => undefined,
      ),
    ),
  );
  return {
    boots: answers.filter((boot) => boot !== undefined),
    areAll: peers.every(({ state }, at) => state !== 'up' || answers[at] !== undefined),
  };
}

/** The chunks with a prefix of two digits that any of the peers has a stub of. Throws if one does not answer. */
export async function askStubs(
  call: ChunkPeers['call'],
  peers: readonly PeerNumber[],
  prefix: string,
): Promise<Set<ChunkId>> {
  const stubs = new Set<ChunkId>();
  const ask = async (peer: PeerNumber, after?: ChunkId): Promise<void> => {
    const request = { prefix, ...(after && { after }) };
    const options = { deadlineMs: STUBS_MS_MAX };
    const { header } = await call<StubPage>(peer, 'bucket.stubs', request, options);
    for (const chunk of header.stubs) stubs.add(chunk);
    if (header.after !== undefined) await ask(peer, header.after);
  };
  await Promise.all(peers.map((peer) => ask(peer)));
  return stubs;
}
