import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { diskReserve } from './reserve.ts';

it.each([
  ['256m', [64, 56]],
  ['8g', [256, 224]],
  ['4000g', [512, 448]],
])('keeps free, of a disk of %s, %j MiB', async (size, expected) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-reserve-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', directory]);
  onTestFinished(() => {
    execFileSync('umount', [directory]);
    rmdirSync(directory);
  });
  const { forChunks, forMetadata } = await diskReserve(directory);
  expect([forChunks, forMetadata].map((bytes) => bytes / 2 ** 20)).toEqual(expected);
});
