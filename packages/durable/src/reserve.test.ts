import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { diskReserve } from './reserve.ts';

it.each([
  ['256m', [64, 32, 16]],
  ['8g', [256, 128, 64]],
  ['4000g', [512, 256, 128]],
])('keeps free, of a disk of %s, %j MiB', async (size, expected) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-reserve-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', directory]);
  onTestFinished(() => {
    execFileSync('umount', [directory]);
    rmdirSync(directory);
  });
  const { forChunks, forChanges, forState } = await diskReserve(directory);
  expect([forChunks, forChanges, forState].map((bytes) => bytes / 2 ** 20)).toEqual(expected);
});
