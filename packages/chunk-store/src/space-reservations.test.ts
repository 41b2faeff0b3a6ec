import {
  closeSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  renameSync,
  rmSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ChunkId, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { Registry } from 'prom-client';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { CHUNK_STORE_LIMITS } from './limits.ts';
import { recordBytes } from './record.ts';
import { RecordReader } from './record-reader.ts';
import { type ReservationClaim, SpaceReservations } from './space-reservations.ts';
import { ChunkStore } from './store.ts';
import type { ChunkStoreOptions } from './store-options.ts';

const of = (holder: string, keepBytes = 0): ReservationClaim => ({ holder, keepBytes });

describe('the count of reserved space', () => {
  const LIMITS = { ampleBytes: 1_000, reservationBytes: 100, reservationMs: 50, holdersMax: 3 };
  let nowMs: number;
  let reservations: SpaceReservations;

  beforeEach(() => {
    nowMs = 0;
    reservations = new SpaceReservations(() => nowMs, LIMITS);
  });

  it('grants while there is ample free space beside the shares of others', () => {
    expect(reservations.grant(999, 'a')).toBe(false);
    expect([reservations.grant(1_000, 'a'), reservations.grant(1_000, 'a')]).toEqual([true, true]);
    expect([reservations.grant(1_099, 'b'), reservations.grant(1_099, undefined)]).toEqual([
      false,
      false,
    ]);
    expect([reservations.grant(1_100, undefined), reservations.bytes]).toEqual([true, 100]);
    expect([reservations.grant(1_100, 'b'), reservations.bytes]).toEqual([true, 200]);
  });

  it('leaves most of what is ample to other writers, however many holders have come and gone', () => {
    reservations = new SpaceReservations(() => nowMs, { ...LIMITS, holdersMax: 99 });
    for (let holder = 0; holder < 50; holder++) reservations.grant(3_000, String(holder));
    expect([901, 900].map((bytes) => reservations.fits(3_000, bytes, undefined))).toEqual([
      false,
      true,
    ]);
  });

  it('has a bound on holders, and goes on with those that it has', () => {
    const granted = ['a', 'b', 'c', 'd', 'a'].map((holder) => reservations.grant(9_000, holder));
    expect([granted, reservations.bytes]).toEqual([[true, true, true, false, true], 300]);
  });

  it('lets a share lapse some time after its last grant, and not at a refusal', () => {
    for (const holder of ['a', 'b']) reservations.grant(9_000, holder);
    nowMs = 30;
    reservations.grant(9_000, 'a');
    nowMs = 49;
    expect([reservations.grant(0, 'b'), reservations.bytes]).toEqual([false, 200]);
    nowMs = 50;
    expect([reservations.fits(100, 1, of('b')), reservations.bytes]).toEqual([false, 100]);
    nowMs = 80;
    expect([reservations.fits(100, 100, undefined), reservations.bytes]).toEqual([true, 0]);
  });

  it('takes from a share last, and never from that of another', () => {
    for (const holder of ['a', 'b']) reservations.grant(9_000, holder);
    expect([reservations.take(260, 50, of('a')), reservations.bytes]).toEqual([true, 200]);
    expect([reservations.take(210, 11, undefined), reservations.take(210, 11, of('c'))]).toEqual([
      false,
      false,
    ]);
    expect([reservations.take(210, 90, of('a')), reservations.bytes]).toEqual([true, 120]);
    expect([reservations.take(120, 21, of('a')), reservations.take(120, 100, of('b'))]).toEqual([
      false,
      true,
    ]);
  });

  it('leaves in a share what its holder owes, with the heads of the records', () => {
    reservations.grant(9_000, 'a');
    expect([51, 50].map((bytes) => reservations.fits(100, bytes, of('a', 40)))).toEqual([
      false,
      true,
    ]);
  });

  it('keeps the shares of others from chunks that were not promised, when a restart has made all whole', () => {
    reservations = new SpaceReservations(() => nowMs, LIMITS, ['a', 'b']);
    expect([6, 5].map((bytes) => reservations.fits(110, bytes, of('a', 4)))).toEqual([false, true]);
    expect(reservations.take(110, 100, of('b'))).toBe(true);
  });

  it('serves who comes first when other programs have filled the disk', () => {
    for (const holder of ['a', 'b']) reservations.grant(9_000, holder);
    expect([61, 60].map((bytes) => reservations.fits(60, bytes, of('a')))).toEqual([false, true]);
  });
});

describe('a store that has reserved space', () => {
  const BYTES = Buffer.alloc(60 * 1024);
  const RECORD = recordBytes(BYTES.length);
  let directory: string;
  let store: ChunkStore;
  let made = 0;

  async function reopen(options: Partial<ChunkStoreOptions> = {}): Promise<void> {
    store = await ChunkStore.open(directory, {
      registry: new Registry(),
      capacityBytes: 16 * RECORD,
      segmentBytes: 5 * RECORD,
      reserveBytes: 0,
      retentionMs: 0,
      promises: { ampleBytes: 8 * RECORD, reservationBytes: 4 * RECORD },
      ...options,
    });
  }

  async function open(options: Partial<ChunkStoreOptions> = {}): Promise<void> {
    await reopen(options);
    await store.grantReservation('mount');
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-promised-'));
  });
  afterEach(async () => {
    await store.close();
    rmSync(directory, { recursive: true });
  });

  /** Writes so many chunks at once; answers those that were stored. */
  async function stored(count: number, claim?: ReservationClaim): Promise<ChunkId[]> {
    const chunks = Array.from({ length: count }, () =>
      makeChunkId(0 as PartitionId, 'abcdefabcdef', ++made),
    );
    await Promise.allSettled(chunks.map((chunk) => store.write(chunk, BYTES, 0, undefined, claim)));
    return chunks.filter((chunk) => store.length(chunk) !== undefined);
  }

  it('shows it as free, and keeps it from writes that all come at once', async () => {
    await open();
    expect((await store.space()).freeBytes).toBe(16 * RECORD);
    expect(await stored(20)).toHaveLength(12);
    expect(await stored(4, of('mount'))).toHaveLength(4);
  });

  it('keeps it from others after a crash, before its holder is heard again', async () => {
    await open();
    const crashed = `${directory}-crashed`;
    cpSync(directory, crashed, { recursive: true });
    await store.close();
    rmSync(directory, { recursive: true });
    renameSync(crashed, directory);
    await reopen();
    expect(await stored(20)).toHaveLength(12);
    expect(await stored(4, of('mount'))).toHaveLength(4);
  });

  it('sets nothing aside after a restart for a holder whose share had lapsed', async () => {
    await open();
    const laterMs = performance.now() + CHUNK_STORE_LIMITS.reservationMs;
    const clock = vi.spyOn(performance, 'now').mockReturnValue(laterMs);
    await store.close().finally(() => clock.mockRestore());
    await reopen();
    expect(await stored(16)).toHaveLength(16);
  });

  it('promises nothing that it cannot write down', async () => {
    await open();
    const file = join(directory, 'shares.json');
    rmSync(file, { force: true });
    mkdirSync(file);
    expect(await Promise.all([store.grantReservation('b'), store.grantReservation('b')])).toEqual([
      false,
      false,
    ]);
    rmSync(file, { recursive: true });
    expect(await store.grantReservation('b')).toBe(true);
  });

  it('opens when the list of holders is damaged', async () => {
    await open();
    await store.close();
    writeFileSync(join(directory, 'shares.json'), '{"holders":["mount"],"checksum":1}');
    await reopen();
    expect(await stored(16)).toHaveLength(16);
  });

  /** Damages chunks, and writes them anew all at once, as repair does; answers how many can be read then. */
  async function repaired(chunks: readonly ChunkId[]): Promise<number> {
    for (const { file, offset } of chunks.flatMap((chunk) => store.place(chunk) ?? [])) {
      const descriptor = openSync(file, 'r+');
      writeSync(descriptor, 'rot', offset);
      closeSync(descriptor);
    }
    // Without a look at the disk, all of them ask for space at the same moment.
    const looks = vi.spyOn(RecordReader.prototype, 'isSound').mockResolvedValue(false);
    await Promise.allSettled(chunks.map((chunk) => store.write(chunk, BYTES)));
    looks.mockRestore();
    const reads = await Promise.allSettled(chunks.map((chunk) => store.read(chunk, 0, 3)));
    return reads.filter(({ status }) => status === 'fulfilled').length;
  }

  it('repairs a few damaged chunks when the rest is set aside, and keeps the promise', async () => {
    await open({ reserveBytes: 25 * RECORD, segmentBytes: 40 * RECORD });
    const chunks = await stored(20);
    expect(await repaired(chunks.slice(0, 4))).toBe(2);
    expect(await stored(1)).toEqual([]);
    expect(await stored(4, of('mount'))).toHaveLength(4);
  });

  it('repairs as many when it is full, and nothing is set aside', async () => {
    const promises = { ampleBytes: Number.POSITIVE_INFINITY };
    await open({ reserveBytes: 25 * RECORD, segmentBytes: 40 * RECORD, promises });
    const chunks = await stored(16);
    expect(await repaired(chunks.slice(0, 4))).toBe(2);
    expect(await stored(1)).toEqual([]);
  });

  it('does not compact into it', async () => {
    await open();
    const chunks: ChunkId[] = [];
    for (let i = 0; i < 11; i++) chunks.push(...(await stored(1)));
    await store.delete(chunks.slice(0, 3));
    await expect(store.compact()).rejects.toMatchObject({ code: 'ENOSPC' });
    // What needs no copies is given back all the same.
    await store.delete(chunks.slice(3, 5));
    await store.compact();
    expect((await store.space()).freeBytes).toBeGreaterThan(9 * RECORD);
  });

  it('has all of it while compaction has borrowed some, and cannot go on', async () => {
    // Compaction moves 64 records at a time, and may borrow 70 of the 100 that it needs.
    await open({
      capacityBytes: 300 * RECORD,
      segmentBytes: 180 * RECORD,
      reserveBytes: 140 * RECORD,
      moveBytesPerSecond: 2 ** 40,
      promises: { ampleBytes: 200 * RECORD, reservationBytes: 80 * RECORD },
    });
    const chunks = [...(await stored(180)), ...(await stored(38))];
    await store.delete(chunks.slice(0, 80));
    await expect(store.compact()).rejects.toMatchObject({ code: 'ENOSPC' });
    expect((await store.space()).freeBytes).toBeLessThan(20 * RECORD);
    expect(await stored(1)).toEqual([]);
    expect(await stored(80, of('mount'))).toHaveLength(80);
    expect(await stored(1, of('mount'))).toEqual([]);
  });
});
