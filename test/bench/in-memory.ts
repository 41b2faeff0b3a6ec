/** What a local disk does in the kernel's memory alone: reading again, and writing without a sync. */
import fs from 'node:fs';
import { join } from 'node:path';
import { type Figure, operationsPerSecond } from '@holdfast/host/bench/figures';
import { repeat } from '@holdfast/host/bench/repeat';
import type { Figures } from '@holdfast/host/bench/workloads';
import type { Scale } from './scale.ts';

/** A prime: steps of so many pages come to each page of a file, and never to its neighbour next. */
const STRIDE = 7_919;

/** Uses the file of the sequential workload. */
export async function inMemory(directory: string, scale: Scale): Promise<Figures> {
  const file = fs.openSync(join(directory, 'sequential'), 'r+');
  try {
    const page = Buffer.alloc(4096);
    const pages = fs.readFileSync(file).length / page.length;
    const rate = async (act: (offset: number) => void): Promise<Figure> => {
      const step = (i: number): void => act(((i * STRIDE) % pages) * page.length);
      const { times, ms } = await repeat(10 * scale.randomOperations, scale, step);
      return operationsPerSecond(times, ms);
    };
    const reads = await rate((offset) => fs.readSync(file, page, 0, page.length, offset));
    const writes = await rate((offset) => fs.writeSync(file, page, 0, page.length, offset));
    fs.fsyncSync(file); // or the next workload would pay for it
    return { 'random 4 KiB reads, warm,': reads, 'random 4 KiB writes, not synced,': writes };
  } finally {
    fs.closeSync(file);
  }
}
