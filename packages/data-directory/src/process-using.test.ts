import { closeSync, fstatSync, mkdirSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { processUsing } from './process-using.ts';

test('a lock that is listed with another device, as on Btrfs, counts while its process has the file open', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-locked-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, 'LOCK'));
  const file = openSync(join(directory, 'LOCK', 'LOCK'), 'w');
  const line = `1: POSIX  ADVISORY  WRITE ${process.pid} fff:ff:${fstatSync(file).ino} 0 EOF\n`;
  expect(processUsing(directory, () => line)).toBe(process.pid);
  // Each subvolume numbers its inodes by itself.
  closeSync(file);
  expect(processUsing(directory, () => line)).toBeUndefined();
});
