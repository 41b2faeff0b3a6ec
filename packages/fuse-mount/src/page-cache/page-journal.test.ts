import { execFileSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeReference } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { AGAIN_MS, PageJournal, type PageRecord } from './page-journal.ts';

const NODE = { volume: 1, ino: 2 } as NodeReference;
const copy = (length: number): PageRecord => ({
  what: 'copy',
  offset: 0,
  bytes: Buffer.alloc(length, 'x'),
});

/** A journal with one record, on a small tmpfs. */
function begin(size = '64k') {
  const directory = fs.mkdtempSync(join(tmpdir(), 'pages-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', directory]);
  vi.useFakeTimers();
  onTestFinished(() => {
    vi.useRealTimers();
    execFileSync('umount', [directory]);
    fs.rmdirSync(directory);
  });
  const onFailure = vi.fn<() => void>();
  const open = () => new PageJournal({ directory, living: () => [copy(1)], onFailure });
  const journal = open();
  journal.append(NODE, copy(1));
  return { journal, open, onFailure, path: join(directory, '1-2') };
}

it('goes on behind a record that was cut off anywhere', () => {
  const { journal, open, path } = begin();
  const { size } = fs.statSync(path);
  journal.append(NODE, copy(2));
  const whole = fs.readFileSync(path);
  for (let length = size; length < whole.length; length++) {
    fs.writeFileSync(path, whole.subarray(0, length));
    const next = open();
    expect(next.load(NODE)).toEqual([copy(1)]);
    next.append(NODE, copy(3));
    expect(open().load(NODE)).toEqual([copy(1), copy(3)]);
  }
});

it('stays small while the same pages are read again and again', () => {
  const { journal, onFailure } = begin('6m');
  for (let reads = 0; reads < 100; reads++) journal.append(NODE, copy(128 * 1024));
  expect(onFailure).not.toHaveBeenCalled();
});

it('notices a flipped bit anywhere', () => {
  const { journal, open, path } = begin();
  journal.append(NODE, copy(2));
  const whole = fs.readFileSync(path);
  for (const [at, byte] of whole.entries()) {
    fs.writeFileSync(path, whole.with(at, byte ^ 0x80));
    expect(() => open().load(NODE)).toThrow('is damaged');
  }
});

it('says that something is missing until there is free space again', () => {
  const { journal, open, onFailure } = begin();
  journal.append(NODE, copy(100_000));
  journal.append(NODE, copy(2));
  expect(() => open().load(NODE)).toThrow('no space');
  expect(onFailure).toHaveBeenCalledOnce();
  vi.advanceTimersByTime(AGAIN_MS);
  expect(open().load(NODE)).toEqual([copy(1)]);
});

it('removes the journals of files that are not open any more', () => {
  const { open, path } = begin();
  open().keepOnly([NODE]);
  expect(fs.existsSync(path)).toBe(true);
  open().keepOnly([]);
  expect(fs.existsSync(path)).toBe(false);
});
