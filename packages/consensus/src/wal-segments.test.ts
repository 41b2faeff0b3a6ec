import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { membershipOf } from '@holdfast/raft';
import { expect, it, onTestFinished, vi } from 'vitest';
import { directoryDisk } from './log-disk.ts';
import { FaultyDisk } from './testing/faulty-disk.ts';
import { Wal } from './wal.ts';

const MIB = 2 ** 20;

function onFatal(error: Error): never {
  throw error;
}

/** MiB of each file. */
async function sizesIn(directory: string): Promise<number[]> {
  const names = (await readdir(directory)).sort();
  return Promise.all(names.map(async (name) => (await stat(join(directory, name))).size / MIB));
}

it('a log goes on in smaller files while a disk has little free space, and says so before it is full', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-wal-'));
  let freeBytes = 1024 * MIB;
  const disk = { ...directoryDisk(directory), freeBytes: () => Promise.resolve(freeBytes) };
  try {
    const wal = await Wal.open({ disk, onFatal });
    await wal.create(1, membershipOf([1]));
    freeBytes = 52 * MIB;
    const large = new Uint8Array(3 * MIB);
    for (let index = 1; index <= 2; index++)
      await wal.append({
        group: 1,
        entries: [{ index, term: 1, kind: 'normal', data: large }],
        mustSync: true,
      });
    await wal.freeBytes();
    await expect.poll(() => sizesIn(directory)).toEqual([4, 16, 16]);
    expect([wal.isScarce, wal.isFull]).toEqual([true, false]);
    await wal.close();
  } finally {
    await rm(directory, { recursive: true });
  }
});

it('a log gets large files only under lasting work, and is small again when that has ended', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-wal-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const disk = { ...directoryDisk(directory), freeBytes: () => Promise.resolve(2 ** 40) };
  const membership = membershipOf([1]);
  const wal: Wal = await Wal.open({
    disk,
    onFatal,
    segmentBytes: 24 * MIB,
    onPinned: (group, { tailBytes }) =>
      setImmediate(() => {
        const index = wal.groups.get(group)!.indexBelow(tailBytes);
        wal.compact(group, { index, term: 1, membership });
      }),
  });
  const append = async (group: number, bytes: number, count = 1): Promise<void> => {
    for (let done = 0; done < count; done++) {
      const index = wal.groups.get(group)!.lastIndex() + 1;
      const entry = { index, term: 1, kind: 'normal', data: new Uint8Array(bytes) } as const;
      await wal.append({ group, entries: [entry], mustSync: true });
    }
  };
  const sizes = () => sizesIn(directory);
  for (const group of [1, 2]) await wal.create(group, membership);
  await append(1, 3 * MIB, 2);
  await expect.poll(async () => (await sizes()).slice(-2)).toEqual([16, 16]);
  await append(1, 3 * MIB, 12);
  await append(2, 100_000, 10);
  await expect.poll(async () => (await sizes()).slice(-2)).toEqual([24, 24]);
  const whileTrickling = async (): Promise<number[]> => {
    await vi.advanceTimersByTimeAsync(30_000);
    await append(1, 0);
    return sizes();
  };
  await expect.poll(whileTrickling).toEqual([16, 16]);
  const timersLater = async (): Promise<number> => {
    await vi.advanceTimersByTimeAsync(30_000);
    return vi.getTimerCount();
  };
  await expect.poll(timersLater).toBe(0);
  await wal.abandon();
  const again = await Wal.open({ disk, onFatal });
  expect(
    again.groups
      .get(2)
      ?.writtenEntries()
      .map(({ index }) => index),
  ).toEqual([9, 10]);
  await again.close();
});

it('a log takes entries while an old file is being removed, and removes one at a time', async () => {
  const disk = new FaultyDisk();
  const slow = Promise.withResolvers<void>();
  const begun: string[] = [];
  const wal = await Wal.open({ disk, onFatal, segmentBytes: 16_384 });
  const remove = disk.remove.bind(disk);
  disk.remove = async (name) => {
    begun.push(name);
    await slow.promise;
    await remove(name);
  };
  const membership = membershipOf([1]);
  await wal.create(1, membership);
  let index = 0;
  const append = async (): Promise<void> => {
    index += 1;
    const entry = { index, term: 1, kind: 'normal', data: new Uint8Array(1_000) } as const;
    await wal.append({ group: 1, entries: [entry], mustSync: true });
    wal.compact(1, { index, term: 1, membership });
  };
  while (begun.length === 0) await append();
  const files = disk.files.size;
  while (disk.files.size === files) await append();
  await new Promise(setImmediate);
  expect(begun).toHaveLength(1);
  const crashed = await Wal.open({ disk: disk.afterCrash(), onFatal });
  expect(crashed.groups.get(1)?.lastIndex()).toBe(index);
  await crashed.close();
  slow.resolve();
  await wal.close();
  expect(begun.filter((name) => disk.files.has(name))).toEqual([]);
});

/** A log on a disk that was full a moment ago. Time passes only when a test says so. */
async function afterFullDisk(): Promise<{ disk: FaultyDisk; wal: Wal; failures: Error[] }> {
  vi.useFakeTimers({ toFake: ['setTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  const disk = new FaultyDisk();
  disk.fault = 'full';
  const failures: Error[] = [];
  const wal = await Wal.open({ disk, onFatal: (error) => failures.push(error) });
  onTestFinished(() => wal.abandon());
  await new Promise(setImmediate);
  disk.fault = 'none';
  return { disk, wal, failures };
}

it('a log goes on when it looks for space again just while it begins a new file', async () => {
  const { disk, wal, failures } = await afterFullDisk();
  disk.beforeSync = async () => {
    await vi.runOnlyPendingTimersAsync();
  };
  await wal.create(1, membershipOf([1]));
  expect(failures).toEqual([]);
});

it('a log waits when a disk that copies on write has no space for the header of a new file', async () => {
  const { disk, wal, failures } = await afterFullDisk();
  disk.afterWrite = () => {
    throw Object.assign(new Error('disk full'), { code: 'ENOSPC' });
  };
  const created = wal.create(1, membershipOf([1]));
  await new Promise(setImmediate);
  disk.afterWrite = () => {};
  await Promise.all([created, vi.runOnlyPendingTimersAsync()]);
  expect(failures).toEqual([]);
  const crashed = await Wal.open({ disk: disk.afterCrash(), onFatal });
  expect([...crashed.groups.keys()]).toEqual([1]);
  await crashed.close();
});

it('a log grows for others only so far, and shrinks again without a further entry', async () => {
  const disk = new FaultyDisk();
  const free = vi.spyOn(disk, 'freeBytes').mockResolvedValue(500 * MIB);
  const wal = await Wal.open({ disk, onFatal, segmentBytes: 16 * 1024 });
  const membership = membershipOf([1]);
  await wal.create(1, membership);
  await wal.freeBytes();
  expect(wal.mayGrow).toBe(false);
  free.mockResolvedValue(5_000 * MIB);
  await wal.freeBytes();
  let index = 0;
  while (wal.mayGrow && index < 100) {
    const entry = { index: ++index, term: 1, kind: 'normal', data: new Uint8Array(9_000) } as const;
    await wal.append({ group: 1, entries: [entry], mustSync: true });
  }
  expect(wal.segmentCount).toBe(17);
  // It is written after the cleaning that the last segment has brought on.
  await wal.append({ group: 1, hardState: { term: 1, vote: 1, commit: index }, mustSync: true });
  wal.compact(1, { index: index - 1, term: 1, membership });
  await expect.poll(() => wal.segmentCount).toBeLessThan(3);
  const again = await Wal.open({ disk: disk.afterCrash(), onFatal });
  expect([again.groups.get(1)?.firstIndex(), again.groups.get(1)?.lastIndex()]).toEqual([
    index,
    index,
  ]);
  await Promise.all([wal.close(), again.close()]);
});

it('a log that has no space for its next file gives back an old one as soon as nobody needs it', async () => {
  const disk = new FaultyDisk();
  const segmentBytes = 16 * 1024;
  disk.freeBytes = async () => (2 - disk.files.size) * segmentBytes;
  const room = { reserveBytes: 0, scarceBytes: 0, retryMs: 1 };
  const wal = await Wal.open({ disk, onFatal, segmentBytes, ...room });
  onTestFinished(() => wal.abandon());
  const membership = membershipOf([1]);
  await wal.create(1, membership);
  for (const index of [1, 2]) {
    const entry = { index, term: 1, kind: 'normal', data: new Uint8Array(9_000) } as const;
    await wal.append({ group: 1, entries: [entry], mustSync: true });
  }
  await expect.poll(() => wal.isFull, { timeout: 60_000 }).toBe(true);
  wal.compact(1, { index: 2, term: 1, membership });
  await expect.poll(() => wal.isFull, { timeout: 60_000 }).toBe(false);
});
