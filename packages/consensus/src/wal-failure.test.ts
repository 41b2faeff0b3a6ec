import { mkdtemp, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { directoryDisk } from './log-disk.ts';
import { acknowledgedBefore, noteFailure } from './wal-failure.ts';

test.for([0, 11])(
  'a note of which the failing disk took %i bytes counts as none',
  async (bytes) => {
    const directory = await mkdtemp(join(tmpdir(), 'wal-failure-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const disk = directoryDisk(directory);
    await noteFailure(disk, 7);
    expect(await acknowledgedBefore(disk)).toBe(7);

    await truncate(join(directory, 'failed'), bytes);

    expect(await acknowledgedBefore(disk)).toBe(0);
  },
);
