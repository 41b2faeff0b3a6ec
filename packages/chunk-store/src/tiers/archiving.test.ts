import { randomBytes } from 'node:crypto';
import { readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { stubIn } from '../stubs.ts';
import { DiskBench, openTestDisks, type SampleChunk } from '../testing/disk-bench.ts';

const DAY = 86_400;
let bench: DiskBench;
beforeEach(async () => {
  bench = new DiskBench();
  await bench.open();
});
afterEach(() => bench.close());

const idsOf = (samples: readonly SampleChunk[]) => samples.map(({ chunk }) => chunk);
const archivedBytes = () => bench.set.report().reduce((sum, disk) => sum + disk.archivedBytes, 0);
const stubOf = ({ chunk }: SampleChunk) =>
  bench.set.read(chunk, 0, 1).then(() => undefined, stubIn);

async function due(): Promise<Record<string, string>> {
  const tasks: Record<string, string> = {};
  for await (const page of bench.set.archiving.due(bench.second))
    for (const { chunk, task } of page) tasks[chunk] = task;
  return tasks;
}

async function archived(count: number): Promise<SampleChunk[]> {
  const samples = await bench.write(count);
  for (const { chunk } of samples) await bench.set.archiving.dropBytes(chunk);
  return samples;
}

async function expectBack(samples: readonly SampleChunk[]): Promise<void> {
  for (const sample of samples) {
    expect(await stubOf(sample)).toMatchObject({ length: sample.bytes.length });
    await bench.set.archiving.takeBytes(sample.chunk, sample.bytes);
  }
  await bench.checkHolds(samples);
  expect(archivedBytes()).toBe(0);
}

describe('what is due', () => {
  it('is a large copy that was not used for as long as its volume says', async () => {
    const [unused, read, unasked] = (await bench.write(3)) as [
      SampleChunk,
      SampleChunk,
      SampleChunk,
    ];
    const small = await bench.write(1, () => randomBytes(1_000));
    await bench.set.tiering.setPolicy(idsOf([unused, read, ...small]), {
      archiveAfterMs: 30_000 * DAY,
    });
    bench.second += 29 * DAY;
    await bench.set.tiering.used([read.chunk]);
    expect(await due()).toEqual({});
    bench.second += DAY;
    expect(await due()).toEqual({ [unused.chunk]: 'archive' });
    expect(await stubOf(unasked)).toBeUndefined();
  });

  it('is a stub that was read twice or whose volume wants it back, but none of which nothing is known', async () => {
    const [once, twice, wanted] = (await archived(4)) as [SampleChunk, SampleChunk, SampleChunk];
    await bench.set.tiering.setPolicy(idsOf([once, twice]), { archiveAfterMs: 30_000 * DAY });
    await bench.set.tiering.setPolicy([wanted.chunk], { archiveAfterMs: 0 });
    bench.second += 40 * DAY;
    await bench.set.tiering.used([twice.chunk]);
    bench.second += 3_600;
    await bench.set.tiering.used(idsOf([once, twice]));
    expect(await due()).toEqual({ [twice.chunk]: 'bring-back', [wanted.chunk]: 'bring-back' });
  });

  it('is no more stubs than leave space for writers', async () => {
    const samples = await archived(10);
    await bench.set.tiering.setPolicy(idsOf(samples), { archiveAfterMs: 0 });
    const { usedBytes } = await bench.set.space();
    await bench.open({ capacityBytes: usedBytes + 430_000 });
    const back = Object.keys(await due());
    expect(back).toHaveLength(3);
    for (const { chunk, bytes } of samples)
      if (back.includes(chunk)) await bench.set.archiving.takeBytes(chunk, bytes);
    expect(await due()).toEqual({});
  });
});

describe('a stub', () => {
  it('frees the space of its chunk, and outlasts compaction and the loss of the index', async () => {
    const samples = await archived(40);
    expect(archivedBytes()).toBe(40 * 100_352);
    await bench.write(11).then((more) => bench.set.release(idsOf(more)));
    while (await bench.set.disks.home.store.compact());
    const folder = join(bench.home, 'chunks');
    const segments = readdirSync(folder).filter((name) => name.startsWith('segment'));
    expect(
      segments.reduce((sum, name) => sum + statSync(join(folder, name)).blocks * 512, 0),
    ).toBeLessThan(2 ** 21 + 2 ** 19);
    await bench.set.close();
    rmSync(join(folder, 'index'), { recursive: true });
    bench.set = await openTestDisks(bench.home);
    expect(archivedBytes()).toBe(40 * 100_352);
    expect(await bench.set.check.of(idsOf(samples.slice(0, 1)), true)).toEqual([
      { condition: 'good', copies: 0, isStub: true },
    ]);
    expect(bench.set.place(samples[0]!.chunk)).toBeUndefined();
    await expectBack(samples);
  });

  it('takes no other bytes than those of its chunk', async () => {
    const samples = await archived(1);
    const { chunk, bytes } = samples[0]!;
    for (const other of [randomBytes(bytes.length), bytes.subarray(0, 65_536)])
      await expect(bench.set.archiving.takeBytes(chunk, other)).rejects.toMatchObject({
        code: 'CORRUPT',
      });
    await expectBack(samples);
  });

  it('is deleted and undeleted like a copy, and neither exchange revives a deleted chunk', async () => {
    await bench.open({ retentionMs: 1e9 });
    const samples = await archived(1);
    const { chunk, bytes } = samples[0]!;
    await bench.set.delete([chunk]);
    await bench.set.archiving.takeBytes(chunk, bytes);
    await bench.set.archiving.dropBytes(chunk);
    expect([bench.set.isFreed(chunk), archivedBytes()]).toEqual([true, 0]);
    await bench.set.undelete([chunk]);
    await expectBack(samples);
  });

  it('gives way to the bytes of its chunk on another disk', async () => {
    const samples = await archived(1);
    const { chunk, bytes } = samples[0]!;
    await bench.add('smaller', 'ssd', 2 ** 22);
    await bench.set.disks.all[1]!.store!.write(chunk, bytes);
    await bench.set.mover.round();
    await bench.checkHolds(samples);
  });

  it('moves with a drain, and does not replace a sound copy when repair brings it', async () => {
    const samples = await archived(3);
    const other = await bench.add('other', 'hdd');
    await bench.set.disks.drain(bench.home);
    await bench.set.mover.round();
    expect(samples.flatMap((sample) => bench.pathsOf(sample))).toEqual([other, other, other]);
    const stub = await stubOf(samples[0]!);
    await expectBack(samples);
    await bench.set.writeStub(samples[0]!.chunk, stub!);
    await bench.checkHolds(samples);
  });
});
