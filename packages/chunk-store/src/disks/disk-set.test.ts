import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { DiskState, PeerNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { SegmentFiles } from '../segment-files.ts';
import { ChunkStore } from '../store.ts';
import { DiskBench, openTestDisks, type SampleChunk } from '../testing/disk-bench.ts';
import { markerPath } from './disk-marker.ts';

let bench: DiskBench;
/** It gets new chunks: the disk of the data directory counts as slow. */
let added: string;

beforeEach(async () => {
  bench = new DiskBench();
  await bench.open();
  await bench.set.disks.add({ path: bench.home, class: 'hdd' });
  added = await bench.add('added', 'ssd');
});
afterEach(async () => {
  vi.restoreAllMocks();
  await bench.close();
});

const idsOf = (samples: readonly SampleChunk[]) => samples.map(({ chunk }) => chunk);
const placesOf = (samples: readonly SampleChunk[]) => samples.flatMap((one) => bench.pathsOf(one));
const untilState = (state: DiskState) =>
  expect.poll(() => bench.set.report()[1]?.state, { timeout: 30_000 }).toBe(state);

function unmount(): void {
  renameSync(added, `${added}.away`);
  mkdirSync(added);
}

function mount(): void {
  renameSync(`${added}.away`, added);
}

async function rot({ chunk }: SampleChunk, path: string): Promise<void> {
  const copy = bench.set.disks.members.find((disk) => disk.path === path)?.store.place(chunk);
  await using file = await open(copy?.file ?? '', 'r+');
  await file.write('rotten', copy?.offset);
}

describe('a set of disks', () => {
  it('fills the SSD first, then the others, and has all after a restart', async () => {
    await bench.add('added', 'ssd', 550_000);
    const samples = await bench.write(8);
    expect(placesOf(samples)).toEqual([...Array(5).fill(added), ...Array(3).fill(bench.home)]);
    await bench.open();
    await bench.checkHolds(samples);
    const first = await bench.set.list('all', '', 7);
    expect(first).toMatchObject({ end: false, chunks: { length: 7 } });
    expect(readdirSync(join(added, 'chunks'))).not.toContain('index');
  });

  it('refuses a deleted chunk on every disk, until it is undeleted', async () => {
    const [sample] = (await bench.write(1)) as [SampleChunk];
    await bench.set.delete([sample.chunk]);
    await bench.set.disks.add({ path: bench.home, class: 'ssd' });
    await bench.add('added', 'hdd');
    await expect(bench.set.write(sample.chunk, sample.bytes)).rejects.toMatchObject({
      code: 'CHUNK_FREED',
    });
    await bench.checkHolds([]);
    await bench.set.undelete([sample.chunk]);
    await bench.checkHolds([sample]);
  });

  it('sets the share of a mount aside on one disk only', async () => {
    await bench.open({ promises: { ampleBytes: 1, reservationBytes: 1_000 } });
    for (let round = 0; round < 3; round++) {
      expect(await bench.set.grantReservation('mount')).toBe(true);
      await bench.write(2);
    }
    expect(bench.set.disks.members.filter(({ store }) => store.hasShare('mount'))).toHaveLength(1);
  });

  it("refuses another peer's disk, and files that are in the way", async () => {
    const owner = { clusterId: 'test', peer: 2 as PeerNumber };
    const other = await openTestDisks(join(bench.root, 'other'), { owner });
    await expect(other.disks.add({ path: added, class: 'ssd' })).rejects.toThrow(
      'the data of peer 1',
    );
    await expect(other.disks.add({ path: bench.home, class: 'ssd' })).rejects.toThrow(
      "not this peer's",
    );
    await other.close();
  });
});

describe('a disk that is not mounted', () => {
  it.each(['while the peer runs', 'at the start'])(
    'takes only its chunks out %s, and brings them back',
    async (when) => {
      const before = await bench.write(4);
      if (when === 'at the start') await bench.set.close();
      unmount();
      if (when === 'at the start') bench.set = await openTestDisks(bench.home);
      await untilState('missing');
      const meanwhile = await bench.write(2);
      await bench.checkHolds(meanwhile);
      expect(readdirSync(added)).toEqual([]);
      expect(bench.set.failure).toBeUndefined();
      // As repair does.
      for (const { chunk, bytes } of before.slice(2)) await bench.set.write(chunk, bytes);
      mount();
      await untilState('up');
      await bench.set.mover.round();
      await bench.checkHolds([...before, ...meanwhile]);
    },
  );

  it('has the peer emptied while the others have no space for its copies', async () => {
    await bench.open({ capacityBytes: 150_000 });
    unmount();
    await untilState('missing');
    await expect(bench.write(2)).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(bench.set.failure?.message).toContain(added);
    mount();
    await untilState('up');
    expect(bench.set.failure).toBeUndefined();
  });

  it('is forgotten only by force, and has its data when it is added again elsewhere', async () => {
    const samples = await bench.write(3);
    unmount();
    await untilState('missing');
    await expect(bench.set.disks.drain(added)).rejects.toThrow('--force');
    await expect(bench.add('added', 'ssd')).rejects.toThrow('another disk is expected');
    await bench.set.disks.forget(added);
    await bench.checkHolds([]);
    await bench.add('added.away', 'ssd');
    await bench.checkHolds(samples);
  });
});

describe('a disk that breaks', () => {
  it('passes a write on to another disk, and gives up what can still be read', async () => {
    const before = await bench.write(3);
    const failure = Object.assign(new Error('input/output error'), { code: 'EIO' });
    vi.spyOn(SegmentFiles.prototype, 'write').mockRejectedValueOnce(failure);
    const after = await bench.write(1);
    expect(bench.set.report()[1]).toMatchObject({ state: 'failed' });
    await bench.checkHolds(after);
    for (const { chunk } of before) await bench.set.read(chunk, 0, 1);
    await bench.set.mover.round();
    await bench.checkHolds([...before, ...after]);
    await bench.add('added', 'ssd');
    await bench.set.mover.round();
    await bench.checkHolds([...before, ...after]);
  });

  it('is out while it hangs, and back only when its late writes have ended', async () => {
    await bench.open({ probes: { probeMs: 20, hangMs: 1_000 } });
    const before = await bench.write(2);
    const { promise: thawed, resolve: thaw } = Promise.withResolvers<void>();
    vi.spyOn(SegmentFiles.prototype, 'write').mockImplementationOnce(async function (
      this: SegmentFiles,
      ...what
    ) {
      await thawed;
      return this.write(...what);
    });
    const marker = readFileSync(markerPath(added));
    const [pipe, spare] = [join(added, 'pipe'), join(added, 'spare')];
    execFileSync('sh', [
      '-c',
      'mkfifo "$0" && ln "$0" "$1" && mv "$1" "$2"',
      pipe,
      spare,
      markerPath(added),
    ]);
    const during = await bench.write(1);
    expect(bench.set.report()[1]).toMatchObject({ state: 'hanging' });
    await bench.checkHolds(during);
    writeFileSync(spare, marker);
    renameSync(spare, markerPath(added));
    await writeFile(pipe, marker);
    const probed = vi.spyOn(ChunkStore.prototype, 'space');
    await expect.poll(() => probed.mock.calls.length, { timeout: 30_000 }).toBeGreaterThan(2);
    expect(bench.set.report()[1]).toMatchObject({ state: 'hanging' });
    thaw();
    await untilState('up');
    await bench.set.mover.round();
    await bench.checkHolds([...before, ...during]);
  });
});

describe('a drain', () => {
  it('moves all while chunks are read, listed and deleted, and leaves the disk empty', async () => {
    const samples = await bench.write(60);
    const [kept, deleted] = [samples.slice(0, 40), samples.slice(40)];
    await bench.set.disks.drain(added);
    const state = { isOver: false };
    const moved = bench.set.mover.round().then(() => Object.assign(state, { isOver: true }));
    for (const { chunk } of deleted) void bench.set.delete([chunk]);
    while (!state.isOver) {
      const { chunks } = await bench.set.list('all', '', 100);
      expect(chunks.map(({ chunk }) => chunk)).toEqual(expect.arrayContaining(idsOf(kept)));
      await Promise.all(kept.map(({ chunk }) => bench.set.read(chunk, 0, 10)));
    }
    await moved;
    await bench.set.mover.round();
    expect(readdirSync(added)).toEqual([]);
    await bench.open();
    expect(bench.set.report()).toHaveLength(1);
    await bench.checkHolds(kept);
  });

  it('waits for the repair of a damaged copy', async () => {
    const [sample] = (await bench.write(1)) as [SampleChunk];
    await rot(sample, added);
    await bench.set.disks.drain(added);
    await bench.set.mover.round();
    expect(bench.set.report()[1]).toMatchObject({
      state: 'draining',
      problem: expect.stringContaining('damaged'),
    });
    await bench.set.write(sample.chunk, sample.bytes);
    await bench.set.mover.round();
    expect(bench.set.report()).toHaveLength(1);
    await bench.checkHolds([sample]);
  });

  it('is refused if the others have too little space, or take no data', async () => {
    await bench.open({ capacityBytes: 150_000 });
    await bench.write(2);
    await expect(bench.set.disks.drain(added)).rejects.toMatchObject({ code: 'ENOSPC' });
    expect(await bench.set.disks.drain(bench.home)).toMatchObject({ state: 'drained' });
    await expect(bench.set.disks.drain(added)).rejects.toThrow('no other disk');
  });

  it('keeps the sound one of two copies that a crash has left, also without the indexes', async () => {
    const samples = await bench.write(2);
    vi.spyOn(ChunkStore.prototype, 'release').mockRejectedValue(new Error('killed'));
    await bench.set.disks.drain(added);
    await bench.set.mover.round();
    vi.restoreAllMocks();
    await bench.add('added', 'ssd');
    await rot(samples[0]!, added);
    await rot(samples[1]!, bench.home);
    await bench.set.close();
    rmSync(join(bench.home, 'disks'), { recursive: true });
    bench.set = await openTestDisks(bench.home);
    await bench.set.mover.round();
    expect(placesOf(samples)).toEqual([bench.home, added]);
    await bench.checkHolds(samples);
  });
});
