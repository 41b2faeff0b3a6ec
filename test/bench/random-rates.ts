/** How many blocks at random places are read in a second, cold and warm, and written without a sync and with one; and how many are appended with one. */
import fs from 'node:fs';
import { join } from 'node:path';
import { type Figure, operationsPerSecond } from '@holdfast/host/bench/figures';
import { repeat } from '@holdfast/host/bench/repeat';
import type { Figures } from '@holdfast/host/bench/workloads';
import type { Scale } from './scale.ts';

/** A prime: steps of so many pages come to each page of a file, and never to its neighbour next. */
const STRIDE = 7_919;

/** Uses the file of the sequential workload. */
export async function randomRates(directory: string, scale: Scale): Promise<Figures> {
  const isCold = scale.dropCaches();
  const path = join(directory, 'sequential');
  // Only for reading at first: that is when `close-to-open` and `access=single` use the page cache.
  let file = fs.openSync(path, 'r');
  try {
    const page = Buffer.alloc(4096);
    const pages = fs.fstatSync(file).size / page.length;
    const rate = async (count: number, act: (offset: number) => void): Promise<Figure> => {
      const step = (i: number): void => act(((i * STRIDE) % pages) * page.length);
      const { times, ms } = await repeat(count, scale, step);
      return operationsPerSecond(times, ms);
    };
    const read = (offset: number): void => void fs.readSync(file, page, 0, page.length, offset);
    const write = (offset: number): void => void fs.writeSync(file, page, 0, page.length, offset);
    // No page twice.
    const cold = await rate(Math.min(pages, 10 * scale.randomOperations), read);
    fs.readFileSync(file);
    const warm = await rate(100 * scale.randomOperations, read);
    const reading = file;
    file = fs.openSync(path, 'r+');
    fs.closeSync(reading);
    const writes = await rate(10 * scale.randomOperations, write);
    fs.fsyncSync(file); // or the next workload would pay for it
    const synced = await rate(2 * scale.randomOperations, (offset) => {
      write(offset);
      fs.fdatasyncSync(file);
    });
    return {
      [`random 4 KiB reads, ${isCold ? 'cold' : 'first'},`]: cold,
      'random 4 KiB reads, warm,': warm,
      'random 4 KiB writes, not synced,': writes,
      'random 4 KiB writes with fdatasync,': synced,
      'appends of 4 KiB with fdatasync,': await syncedAppends(join(directory, 'log'), scale),
    };
  } finally {
    fs.closeSync(file);
  }
}

async function syncedAppends(path: string, scale: Scale): Promise<Figure> {
  const file = fs.openSync(path, 'a');
  try {
    const page = Buffer.alloc(4096, 1);
    const { times, ms } = await repeat(scale.randomOperations, scale, () => {
      fs.writeSync(file, page);
      fs.fdatasyncSync(file);
    });
    return operationsPerSecond(times, ms);
  } finally {
    fs.closeSync(file);
  }
}
