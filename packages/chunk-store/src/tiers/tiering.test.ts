import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Compaction } from '../compaction.ts';
import { markerPath } from '../disks/disk-marker.ts';
import { SegmentFiles } from '../segment-files.ts';
import { StoppedStore } from '../stopped-store.ts';
import { ChunkStore } from '../store.ts';
import { DiskBench, openTestDisks, type SampleChunk } from '../testing/disk-bench.ts';

const [MINUTE, DAY] = [60, 86_400];
/** It has space for twenty chunks of the bench. */
const SSD = { capacityBytes: 2_020_000, segmentBytes: 110_000 };

let bench: DiskBench;

beforeEach(() => {
  bench = new DiskBench();
});
afterEach(async () => {
  vi.restoreAllMocks();
  await bench.close();
});

const idsOf = (samples: readonly SampleChunk[]) => samples.map(({ chunk }) => chunk);
const onSsd = (samples: readonly SampleChunk[]) =>
  samples.filter((one) => bench.pathsOf(one)[0] === bench.home);
const text = (bytes = 100_000): Buffer => Buffer.from(randomBytes(bytes / 2).toString('hex'));
const savedBytes = () => bench.set.report().reduce((sum, disk) => sum + disk.savedBytes, 0);

/** Lets the mover and compaction do all that is due. */
async function settle(): Promise<void> {
  for (let round = 0; round < 3; round++) {
    await bench.set.mover.round();
    for (const { store } of bench.set.disks.members) while (await store.compact());
  }
}

/** A mount reads the chunks, a while after what came before. */
async function read(samples: readonly SampleChunk[], afterSeconds = 5 * MINUTE): Promise<void> {
  bench.second += afterSeconds;
  await bench.set.tiering.used(idsOf(samples));
  await settle();
}

/** Each chunk is a second younger than the one before. */
async function writeSlowly(count: number): Promise<SampleChunk[]> {
  const samples: SampleChunk[] = [];
  while (samples.length < count) {
    bench.second++;
    samples.push(...(await bench.write(1)));
    await bench.set.mover.round();
    while (await bench.set.disks.home.store.compact());
  }
  return samples;
}

describe('a small SSD beside a large HDD', () => {
  beforeEach(async () => {
    await bench.open(SSD);
    await bench.add('hdd', 'hdd');
  });

  it('has the oldest go down when it is four fifths full, and no more than needed', async () => {
    const samples = await writeSlowly(16);
    expect(onSsd(samples)).toHaveLength(16);
    samples.push(...(await writeSlowly(1)));
    expect(idsOf(onSsd(samples))).toEqual(idsOf(samples.slice(3)));
    await bench.checkHolds(samples);
  });

  it('gets each working set in turn, but nothing of a scan, and keeps that over a restart', async () => {
    const samples = await writeSlowly(40);
    const before = idsOf(onSsd(samples));
    await read(samples);
    await read(samples, MINUTE);
    await read(samples, DAY);
    expect(idsOf(onSsd(samples))).toEqual(before);
    bench.second += DAY;
    for (const working of [samples.slice(0, 10), samples.slice(10, 20)]) {
      await read(working);
      await bench.open(SSD);
      await read(working);
      expect(idsOf(onSsd(working))).toEqual(idsOf(working));
    }
    await bench.checkHolds(samples);
  });

  it('moves nothing round for a working set that does not fit', async () => {
    const samples = await writeSlowly(30);
    const moved = vi.spyOn(ChunkStore.prototype, 'takeIn');
    for (let pass = 0; pass < 3; pass++)
      for (const third of [0, 10, 20]) await read(samples.slice(third, third + 10));
    expect(moved).not.toHaveBeenCalled();
  });

  it('keeps pinned chunks where their volume wants them, until it does no more', async () => {
    const samples = await writeSlowly(20);
    const [fast, slow] = [samples.slice(0, 3), samples.slice(-3)];
    await bench.set.tiering.setPolicy(idsOf(fast), { class: 'ssd' });
    await bench.set.tiering.setPolicy(idsOf(slow), { class: 'hdd' });
    await read(slow);
    await read(slow);
    await writeSlowly(16);
    expect(idsOf(onSsd(samples))).toEqual(idsOf(fast));
    await bench.set.tiering.setPolicy(idsOf(samples), { class: undefined });
    await read(slow);
    await read(slow);
    expect(idsOf(onSsd(samples))).toEqual(idsOf(slow));
  });

  it('answers a read while its chunk waits for the other disk', async () => {
    const samples = await bench.write(1);
    const { promise: begun, resolve: begin } = Promise.withResolvers<void>();
    const { promise: resumed, resolve: resume } = Promise.withResolvers<void>();
    vi.spyOn(SegmentFiles.prototype, 'write').mockImplementationOnce(async function (
      this: SegmentFiles,
      ...what
    ) {
      begin();
      await resumed;
      return this.write(...what);
    });
    await bench.set.tiering.setPolicy(idsOf(samples), { class: 'hdd' });
    const moved = settle();
    await begun;
    await bench.checkHolds(samples);
    resume();
    await moved;
    expect(onSsd(samples)).toEqual([]);
  });

  it('compresses on the way down, and not on the way up', async () => {
    const samples = await bench.write(2, text);
    await bench.set.tiering.setPolicy(idsOf(samples), { class: 'hdd' });
    await settle();
    const { ssd, hdd, saved } = bench.set.tiering.bytesOf(idsOf(samples));
    expect([ssd, hdd + saved, saved]).toEqual([0, 2 * 100_864, savedBytes()]);
    expect(saved).toBeGreaterThan(80_000);
    const disk = join(bench.root, 'hdd');
    const stopped = await StoppedStore.open(
      [{ directory: join(disk, 'chunks'), witness: markerPath(disk) }],
      { onProgress: () => {}, signal: new AbortController().signal },
    );
    for (const { chunk, bytes } of samples)
      expect(bytes.subarray(5, 70_005).equals((await stopped.read(chunk, 5, 70_000))!)).toBe(true);
    await bench.set.tiering.setPolicy(idsOf(samples), { class: 'ssd' });
    await settle();
    expect(bench.set.tiering.bytesOf(idsOf(samples))).toEqual({
      ssd: 2 * 100_864,
      hdd: 0,
      saved: 0,
      coded: 0,
      archived: 0,
    });
    await bench.checkHolds(samples);
  });
});

describe('one disk', () => {
  /** Its middle block does not shrink. */
  const mixed = (): Buffer => Buffer.concat([text(65_536), randomBytes(65_536), text(40_000)]);
  const afterAWeek = async (): Promise<void> => {
    bench.second += 7 * DAY;
    await settle();
  };

  beforeEach(() => bench.open());

  it('compresses what is a week old and not in use, and reads each range of it', async () => {
    const samples = await bench.write(2, mixed);
    const [cold, warm] = samples as [SampleChunk, SampleChunk];
    await read([warm], 3 * DAY);
    await read([warm, cold]);
    expect(savedBytes()).toBe(0);
    bench.second -= 2 * DAY;
    await afterAWeek();
    expect(bench.set.place(warm.chunk)).toBeDefined();
    expect(bench.set.place(cold.chunk)).toBeUndefined();
    const edges = [0, 1, 65_535, 65_536, 65_537, 131_072, 171_071, 171_072];
    for (const from of edges) {
      for (const to of edges.filter((edge) => edge >= from)) {
        const { bytes } = await bench.set.read(cold.chunk, from, to - from);
        expect(cold.bytes.subarray(from, to).equals(bytes), `${from} to ${to}`).toBe(true);
      }
    }
    await read([cold]);
    await read([cold]);
    expect(savedBytes()).toBe(0);
    await bench.checkHolds(samples);
  });

  it('leaves space for writers while compaction is behind', async () => {
    await bench.open({ capacityBytes: 40_000_000 });
    await bench.write(340, text);
    vi.spyOn(Compaction.prototype, 'soon').mockReturnValue();
    bench.second += 7 * DAY;
    await bench.set.mover.round();
    expect(savedBytes()).toBeGreaterThan(0);
    await bench.write(5);
  });

  it('leaves alone what does not shrink, and does not try again', async () => {
    await bench.write(1);
    const [tried, written] = [
      vi.spyOn(ChunkStore.prototype, 'copyOf'),
      vi.spyOn(ChunkStore.prototype, 'takeIn'),
    ];
    await afterAWeek();
    await afterAWeek();
    expect([tried.mock.calls.length, written.mock.calls.length]).toEqual([1, 0]);
  });

  it('gives the space back, and keeps compressed chunks through compaction and the loss of its index', async () => {
    // In the background it would move chunks that are about to be compressed, and leave their old bytes in segments that are worth keeping.
    vi.spyOn(Compaction.prototype, 'soon').mockReturnValue();
    const samples = await bench.write(30, text);
    await afterAWeek();
    const [deleted, kept] = [
      samples.filter((_, at) => at % 3 > 0),
      samples.filter((_, at) => at % 3 === 0),
    ];
    expect((await bench.set.space()).usedBytes).toBeLessThan(2_000_000);
    await bench.set.delete(idsOf(deleted));
    await settle();
    const saved = savedBytes();
    await bench.set.close();
    rmSync(join(bench.home, 'chunks/index'), { recursive: true });
    bench.set = await openTestDisks(bench.home);
    expect([saved > 400_000, savedBytes()]).toEqual([true, saved]);
    await bench.checkHolds(kept);
  });

  it('finds damage in a compressed block, reads the others, and takes a good copy', async () => {
    const [sample] = (await bench.write(1, text)) as [SampleChunk];
    const { file: path = '' } = bench.set.place(sample.chunk) ?? {};
    await afterAWeek();
    await using file = await open(path, 'r+');
    await file.write(
      'rotten',
      (bench.set.disks.home.store.entry(sample.chunk)?.offset ?? 0) + 2_000,
    );
    await expect(bench.set.read(sample.chunk, 0, 10)).rejects.toMatchObject({ code: 'CORRUPT' });
    await bench.set.read(sample.chunk, 70_000, 10);
    expect(await bench.set.check.of([sample.chunk], true)).toMatchObject([
      { condition: 'damaged' },
    ]);
    await bench.set.write(sample.chunk, sample.bytes);
    await bench.checkHolds([sample]);
  });

  it('writes nothing new below feature level 2', async () => {
    await bench.open({ isAllowed: () => false });
    const [sample] = (await bench.write(1, text)) as [SampleChunk];
    await read([sample]);
    await afterAWeek();
    expect(Object.keys(bench.set.disks.home.store.entry(sample.chunk) ?? {})).not.toContain(
      'notes',
    );
    expect(readFileSync(bench.set.place(sample.chunk)?.file ?? '')[4]).toBe(1);
    expect(readdirSync(bench.home)).toEqual(['chunks']);
  });
});
