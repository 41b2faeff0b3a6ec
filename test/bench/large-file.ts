/** Pages read and written at random in one file, as a database does. */
import { randomBytes, randomInt } from 'node:crypto';
import fs from 'node:fs';
import { type Figure, operationsPerSecond } from '@holdfast/host/bench/figures';
import { repeat } from '@holdfast/host/bench/repeat';
import type { Figures } from '@holdfast/host/bench/workloads';

const PAGE_BYTES = 8192;
/** Operations of each kind. Their writes are twice what a mount keeps among its records. */
const OPERATIONS = 16_384;

/** Makes a file of so many MiB and measures it. `snapshot` takes one of its volume. */
export async function measureLargeFile(
  path: string,
  mebibytes: number,
  snapshot: () => Promise<unknown>,
): Promise<Figures> {
  const file = fs.openSync(path, 'w+');
  const filling = randomBytes(2 ** 20);
  const page = Buffer.alloc(PAGE_BYTES);
  const pages = (mebibytes * filling.length) / PAGE_BYTES;
  const read = (at: number) => fs.readSync(file, page, 0, PAGE_BYTES, at * PAGE_BYTES);
  const write = (at: number) => fs.writeSync(file, page, 0, PAGE_BYTES, at * PAGE_BYTES);
  const rate = async (act: (at: number) => number, count = OPERATIONS): Promise<Figure> => {
    fs.fsyncSync(file);
    const { times, ms } = await repeat(count, {}, () => void act(randomInt(pages - 1)));
    return operationsPerSecond(times, ms);
  };
  try {
    await repeat(mebibytes, {}, () => void fs.writeSync(file, filling));
    return {
      'read 8 KiB': await rate(read),
      'write 8 KiB': await rate(write),
      'read two neighbouring pages': await rate((at) => read(at) + read(at + 1), OPERATIONS / 4),
      'write 8 KiB after a snapshot': await snapshot().then(() => rate(write)),
    };
  } finally {
    fs.closeSync(file);
  }
}
