import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InodeNumber, VolumeNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type OpenFile, OpenHandles } from '../inodes/handles.ts';
import { LineJournal } from './line-journal.ts';

const PAGE_BYTES = 4096;
const node = { volume: 1 as VolumeNumber, ino: 7 as InodeNumber };
const FILE: OpenFile = { node, write: true, isPaged: false, age: 0 };

describe('a journal on a disk that others fill', () => {
  let directory: string;
  let path: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-journal-'));
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', directory]);
    path = join(directory, 'handles');
  });
  afterEach(() => {
    execFileSync('umount', [directory]);
    rmSync(directory, { recursive: true });
  });

  const fill = (): void => {
    expect(() => writeFileSync(join(directory, 'full'), Buffer.alloc(1 << 20))).toThrow('ENOSPC');
  };
  const free = (): void => rmSync(join(directory, 'full'));

  it('has everything again as soon as there is free space, and is whole in between', () => {
    const handles = new OpenHandles(path);
    handles.opened(2, FILE);
    fill();
    // More than the page that the file has: one of the lines is cut off in the middle.
    const count = PAGE_BYTES / 8;
    for (let index = 2; index <= count; index++) handles.opened(2 * index, FILE);
    const early = new OpenHandles(path);
    expect(early.size).toBeGreaterThan(count / 8);
    early.close();
    free();
    handles.closed(2);
    handles.opened(2 * count + 2, FILE);
    handles.close();
    const next = new OpenHandles(path);
    expect([...next.entries()]).toEqual([...handles.entries()]);
    next.close();
  });
});

it('asks for the living lines only to write them, when half of the file is dead', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-journal-'));
  const lines = Array.from({ length: 10_000 }, String);
  const living = vi.fn<() => string[]>(() => lines);
  const journal = new LineJournal(join(directory, 'lines'), living);
  journal.begin();
  for (let count = 0; count < 6_000; count++) {
    journal.append('+');
    journal.retract('-');
  }
  journal.close();
  rmSync(directory, { recursive: true });
  expect(living).toHaveBeenCalledTimes(2);
});
