import { mkdtemp, open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { dropCachedPages, readCached } from './page-cache.ts';

it('drops the cached pages of a file, which keeps its bytes', async () => {
  // Not in /tmp, which may be a file system in memory.
  const directory = await mkdtemp(join(import.meta.dirname, '..', '.cache-'));
  const file = await open(join(directory, 'file'), 'w+');
  try {
    await file.write(Buffer.alloc(65_536, 7));
    await dropCachedPages(file);
    const { buffer } = await file.read(Buffer.alloc(65_536), 0, 65_536, 0);
    expect(buffer.every((byte) => byte === 7)).toBe(true);
  } finally {
    await file.close();
    await rm(directory, { recursive: true });
  }
});

it('reads bytes that are cached, and none that are on the disk or beyond the end', async () => {
  const directory = await mkdtemp('/var/tmp/holdfast-cache-');
  const file = await open(join(directory, 'file'), 'w+');
  try {
    await file.write(Buffer.alloc(2 ** 20, 'abc'));
    const into = Buffer.alloc(5_000);
    expect(readCached(file.fd, into.subarray(1), 4_001)).toBe(true);
    expect(into).toEqual(Buffer.alloc(5_000, 'bca').fill(0, 0, 1));
    expect(readCached(file.fd, into, 2 ** 20 - 10)).toBe(false);
    await dropCachedPages(file);
    expect(readCached(file.fd, into, 4_001)).toBe(false);
  } finally {
    await file.close();
    await rm(directory, { recursive: true });
  }
});
