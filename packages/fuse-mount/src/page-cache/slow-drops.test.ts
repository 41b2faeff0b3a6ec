import type { NodeReference } from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import { FLUSH_PAUSE_MS, SlowDrops, WRITE_BACKS_MIN } from './slow-drops.ts';

const NODE = { volume: 1, ino: 2 } as NodeReference;

function begin() {
  const clock = { ms: 0 };
  const flush = vi.fn<() => Promise<void>>(async () => {});
  const drops = new SlowDrops({ flush, nowMs: () => clock.ms });
  const writeBack = (count: number): void => {
    for (let done = 0; done < count; done++) drops.writingBack(NODE, done * 8_192, 4_096);
  };
  const drop = (pages: number) => drops.watch(Promise.resolve().then(() => writeBack(pages)));
  return { clock, flush, writeBack, drop, drops };
}

it('starts no flush for msync, or for any number of short drops', async () => {
  const { flush, writeBack, drop } = begin();
  writeBack(10 * WRITE_BACKS_MIN);
  for (let count = 0; count < 10; count++) await drop(WRITE_BACKS_MIN - 1);
  expect(flush).not.toHaveBeenCalled();
});

it.each([
  { length: 4_096, isSynced: false, flushes: 1 },
  { length: 4_096, isSynced: true, flushes: 0 },
  { length: 2 ** 20, isSynced: false, flushes: 0 },
])("knows the kernel's own drop by single pages in a row: %o", ({ length, isSynced, flushes }) => {
  const { flush, drops } = begin();
  for (let done = 0; done < 2 * WRITE_BACKS_MIN; done++) {
    drops.writingBack(NODE, done * length, length);
    if (isSynced) drops.called(NODE);
  }
  expect(flush).toHaveBeenCalledTimes(flushes);
});

it('starts one flush for a long drop, and the next one after a pause', async () => {
  const { clock, flush, drop } = begin();
  await drop(10 * WRITE_BACKS_MIN);
  await drop(WRITE_BACKS_MIN);
  expect(flush).toHaveBeenCalledTimes(1);
  clock.ms += FLUSH_PAUSE_MS;
  await drop(WRITE_BACKS_MIN);
  expect(flush).toHaveBeenCalledTimes(2);
});
