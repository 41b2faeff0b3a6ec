import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ChunkStore } from '@holdfast/chunk-store';
import { openTestStore } from '@holdfast/chunk-store/testing/store';
import { apply, MemoryState, view } from '@holdfast/metadata';
import {
  type ChunkId,
  HoldfastError,
  INTERNAL_SESSION,
  LIMITS,
  makeChunkId,
  type PartitionId,
  type PeerNumber,
  ROOT_VOLUME,
  type ShardId,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { OrphanSearch, type OrphanSearchParts, type VoterClock } from './orphan-chunks.ts';

const SHARDS = [1, 2] as ShardId[];
const NOW = 100;
const AGE = 10;

/** Of the peers 1, 2, … */
const clocks = (...seconds: number[]): VoterClock[] =>
  seconds.map((second, at) => ({ peer: (at + 1) as PeerNumber, second }));

/** A store, and two shards that know nothing. */
describe('a search for chunks that nobody names', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-orphans-'));
  let store: ChunkStore;
  let states: Map<ShardId, MemoryState>;
  let fences: [ShardId, number][];
  let freed: number;

  beforeEach(async () => {
    store = await openTestStore(join(directory, 'store'));
    states = new Map(SHARDS.map((shard) => [shard, new MemoryState()]));
    fences = [];
    freed = 0;
  });
  afterEach(async () => {
    await store.close();
    rmSync(directory, { recursive: true });
  });

  const put = async (madeAt: number, counter = 0): Promise<ChunkId> => {
    const partition = (counter % 100) as PartitionId;
    const chunk = makeChunkId(partition, 'abcdef012345', counter, madeAt);
    await store.write(chunk, Buffer.from('bytes'));
    return chunk;
  };
  const lookAt: OrphanSearchParts['look'] = (shard, chunks) =>
    view(states.get(shard) as MemoryState, {
      session: INTERNAL_SESSION,
      volume: ROOT_VOLUME,
      view: { view: 'known-chunks', chunks },
    });
  const searcher = (parts: Partial<OrphanSearchParts> = {}): OrphanSearch =>
    new OrphanSearch({
      store,
      shards: () => SHARDS,
      refreshShards: async () => {},
      look: lookAt,
      lookAtAll: parts.look ?? lookAt,
      fence: async (shard, before) => {
        fences.push([shard, before]);
        const head = { v: 1, session: INTERNAL_SESSION, sequence: 1, answeredBelow: 0 } as const;
        const operation = { op: 'raise-gc-watermark', before } as const;
        const command = { ...head, timeNs: 0n, volume: ROOT_VOLUME, operation };
        apply(states.get(shard) as MemoryState, command);
      },
      deleteChunks: async () => {},
      nowMs: () => NOW * 1000,
      steadyMs: () => 0,
      clocksOf: async () => [],
      ageMs: AGE * 1000,
      onClockBehind: () => {},
      onFreed: (chunks) => {
        freed += chunks.length;
      },
      signal: new AbortController().signal,
      ...parts,
    });
  const search = (parts: Partial<OrphanSearchParts> = {}): Promise<void> => searcher(parts).run();

  it('frees those that are old enough, and has all shards refuse them first', async () => {
    const old = await put(NOW - AGE - 1);
    const young = await put(NOW - AGE);
    await search();
    expect([store.length(old), store.length(young)]).toEqual([undefined, 5]);
    expect(freed).toBe(1);
    expect(fences).toEqual(SHARDS.map((shard) => [shard, NOW - AGE]));
    await search();
    expect(fences).toHaveLength(SHARDS.length);
  });

  it('spares what a shard may name that this peer had not heard of', async () => {
    const old = await put(NOW - AGE - 1);
    let shards = SHARDS.slice(0, 1);
    const refreshShards = async (): Promise<void> => {
      shards = SHARDS;
    };
    await search({ shards: () => shards, refreshShards });
    expect(store.length(old)).toBe(5);
  });

  it("spares what is about to be committed when this peer's clock is ahead of a voter's", async () => {
    const [old, young] = [await put(NOW - AGE - 1), await put(NOW)];
    const ahead = NOW + 100 * AGE;
    await search({
      nowMs: () => ahead * 1000,
      clocksOf: async (shard) => clocks(ahead, shard === 2 ? NOW : ahead),
    });
    expect([store.length(old), store.length(young)]).toEqual([undefined, 5]);
    expect(fences).toEqual(SHARDS.map((shard) => [shard, NOW - AGE]));
  });

  it('goes on where an outage has stopped it, and then begins anew', async () => {
    await Promise.all(Array.from({ length: LIMITS.knownChunksMax + 1 }, (_, i) => put(50, i)));
    const asked: number[] = [];
    const search = searcher({
      look: async (_, chunks) => {
        if (asked.push(chunks.length) === 2) throw new HoldfastError('NO_QUORUM');
        return { known: chunks, inUse: chunks, gcWatermark: 0 };
      },
    });
    await expect(search.run()).rejects.toMatchObject({ code: 'NO_QUORUM' });
    await search.run();
    await search.run();
    expect(asked).toEqual([LIMITS.knownChunksMax, 1, 1, LIMITS.knownChunksMax, 1]);
  });

  it('names a voter whose clock is far behind, once a search, and none that is a little behind', async () => {
    await Promise.all(Array.from({ length: LIMITS.knownChunksMax + 1 }, (_, i) => put(50, i)));
    const told: unknown[] = [];
    const onClockBehind = (behind: unknown): void => void told.push(behind);
    const ageMs = 30_000;
    await search({ onClockBehind, ageMs, clocksOf: async () => clocks(NOW, NOW - 25, NOW - 70) });
    expect([told, freed]).toEqual([[{ voter: 3, behindSeconds: 70 }], 0]);
  });

  it('spares it when all clocks jump ahead, until it is really old', async () => {
    let [passed, jump] = [0, 0];
    const now = (): number => NOW + passed + jump;
    const one = searcher({
      nowMs: () => now() * 1000,
      steadyMs: () => passed * 1000,
      clocksOf: async () => clocks(now()),
    });
    passed = 2 * AGE;
    const before = await put(now());
    jump = 100 * AGE;
    const after = await put(now());
    for (; passed < 3 * AGE; passed++) await one.run();
    expect([fences, store.length(before)]).toEqual([[], 5]);
    // The new time counts from here on.
    passed++;
    await one.run();
    expect([store.length(before), store.length(after)]).toEqual([undefined, undefined]);
  });

  it('goes through more than one question takes', async () => {
    const count = LIMITS.knownChunksMax + 3;
    await Promise.all(Array.from({ length: count }, (_, i) => put(1, i)));
    await search();
    expect(freed).toBe(count);
    expect([...store.digests.nonEmpty()]).toEqual([]);
  });

  it('frees nothing when a shard does not answer, keeps its GC watermark, or none is known', async () => {
    const old = await put(1);
    const outage = (): Promise<never> => Promise.reject(new HoldfastError('NO_QUORUM'));
    await expect(search({ look: outage })).rejects.toMatchObject({ code: 'NO_QUORUM' });
    await expect(search({ fence: outage })).rejects.toMatchObject({ code: 'NO_QUORUM' });
    await search({ fence: async () => {} });
    await search({ shards: () => [] });
    expect([freed, store.length(old)]).toEqual([0, 5]);
  });

  it('leaves no chunk here that the map places elsewhere, whether the others answer or not', async () => {
    const old = await put(1);
    const deleteChunks = (): Promise<never> => Promise.reject(new HoldfastError('NO_QUORUM'));
    await expect(search({ deleteChunks })).rejects.toMatchObject({ code: 'NO_QUORUM' });
    expect([freed, store.length(old)]).toEqual([1, undefined]);
  });
});
