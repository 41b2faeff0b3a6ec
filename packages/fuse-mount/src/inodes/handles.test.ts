import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { InodeNumber, VolumeNumber } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type OpenFile, OpenHandles } from './handles.ts';

describe('OpenHandles', () => {
  let directory: string;
  let path: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-handles-'));
    path = join(directory, 'handles');
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  const volume = 3 as VolumeNumber;
  const file = (ino: number, write = false, age = 0): OpenFile => ({
    node: { volume, ino: ino as InodeNumber },
    write,
    isPaged: false,
    age,
  });

  it('tells the next daemon of files that become stale while this one hands over', () => {
    const first = new OpenHandles(path);
    first.opened(4, file(7, true));
    first.close();
    first.markAllStale(volume, 'session-ended');
    const second = new OpenHandles(path);
    second.close();
    expect([second.isStale(4), second.generation(file(7).node)]).toEqual([true, 1]);
  });

  it('knows after a restart what was open', () => {
    const first = new OpenHandles(path);
    first.opened(4, file(7));
    first.opened(6, file(2 ** 40 - 1, true));
    first.opened(8, file(9));
    first.closed(4);
    // No close: the process was killed.
    const second = new OpenHandles(path);
    expect([...second.entries()]).toEqual([
      [6, file(2 ** 40 - 1, true)],
      [8, file(9)],
    ]);
    expect([second.get(4), second.get(8), second.size]).toEqual([undefined, file(9), 2]);
    first.close();
    second.close();
  });

  it('counts the opens of an inode, those of an earlier daemon too', () => {
    const first = new OpenHandles(path);
    first.opened(4, file(7, true));
    first.close();
    const second = new OpenHandles(path);
    second.opened(6, file(7, true));
    second.opened(8, file(7));
    const states = [4, 6, 8].map((handle) => {
      second.closed(handle);
      const inode = second.inodes.get(file(7).node);
      return `${inode !== undefined} ${inode?.isWritten === true}`;
    });
    expect(states).toEqual(['true true', 'true false', 'false false']);
    second.close();
  });

  it('knows after a restart what has become stale, and what was opened since', () => {
    let told = 0;
    const first = new OpenHandles(path, () => {
      told += 1;
    });
    const root = { volume, ino: 1 as InodeNumber };
    first.opened(4, file(7));
    first.directoryOpened(10, root);
    first.markAllStale(volume, 'session-ended');
    first.opened(6, file(8)); // its open was under way
    first.opened(8, file(9, true, first.age(volume)));
    first.directoryOpened(12, root);
    const second = new OpenHandles(path);
    const isStale = (handles: OpenHandles): boolean[] =>
      [4, 6, 8, 10, 12].map((one) => handles.isStale(one));
    expect(isStale(second)).toEqual([true, true, false, true, false]);
    expect(second.staleFiles).toEqual(new Map([[volume, 2]]));
    second.closed(4);
    const third = new OpenHandles(path);
    expect(isStale(third)).toEqual([false, true, false, true, false]);
    expect([...third.entries()]).toEqual([
      [6, file(8)],
      [8, file(9, true, 1)],
    ]);
    first.closed(4);
    first.closed(8);
    expect(told).toBe(2);
    for (const one of [first, second, third]) one.close();
  });

  it('knows after a restart which directories are open', () => {
    const [a, b] = [file(7).node, file(8).node];
    const first = new OpenHandles(path);
    for (const [handle, node] of [a, b, b].entries()) first.directoryOpened(2 * handle, node);
    first.closed(2);
    const second = new OpenHandles(path);
    expect(second.directories).toEqual([a, b]);
    expect([second.directory(0)?.node, second.directory(2)]).toEqual([a, undefined]);
    expect([second.size, [...second.entries()]]).toEqual([0, []]);
    first.close();
    second.close();
  });

  it('gives what was open when a session ended another generation, for ever', () => {
    const first = new OpenHandles(path);
    first.opened(4, file(7));
    first.markAllStale(volume, 'session-ended');
    first.closed(4);
    first.opened(6, file(8, false, 1));
    first.markAllStale(volume, 'rollback');
    const second = new OpenHandles(path);
    expect([7, 8].map((ino) => second.generation(file(ino).node))).toEqual([1, 0]);
    first.close();
    second.close();
  });

  it.each([{ isPaged: true }, { isBuffered: true }] as const)(
    'knows which files the kernel would read by itself although they are stale: %o',
    (way) => {
      const paged = { ...file(7, true), ...way };
      const first = new OpenHandles(path);
      first.opened(4, paged);
      first.opened(6, paged);
      first.opened(8, file(9));
      const seen = (handles: OpenHandles): boolean[] =>
        [7, 9].map((ino) => handles.inodes.get(file(ino).node)?.hasStalePages === true);
      expect(seen(first)).toEqual([false, false]);
      first.markAllStale(volume, 'rollback');
      first.closed(4);
      const second = new OpenHandles(path);
      expect([...second.entries()][0]).toEqual([6, paged]);
      expect([seen(first), seen(second)]).toEqual(Array(2).fill([true, false]));
      first.closed(6);
      expect(seen(first)).toEqual([false, false]);
      first.close();
      second.close();
    },
  );

  it('ignores a line that was cut off and goes on after it', () => {
    writeFileSync(path, '+4 3 7 r 0\n+6 3 8');
    const handles = new OpenHandles(path);
    handles.opened(8, file(9));
    expect([...handles.entries()].map(([handle]) => handle)).toEqual([4, 8]);
    expect(readFileSync(path, 'latin1')).toBe('+4 3 7 r 0\n+8 3 9 r 0\n');
    handles.close();
  });

  it('refuses what is not a journal', () => {
    appendFileSync(path, '+4 3 7 x\n');
    expect(() => new OpenHandles(path)).toThrow(/journal of open files/);
  });

  it('stays small whatever is opened and closed', () => {
    const handles = new OpenHandles(path);
    for (let handle = 2; handle < 20_000; handle += 2) {
      handles.opened(handle, file(5));
      handles.closed(handle);
    }
    handles.opened(20_000, file(5));
    expect(readFileSync(path).length).toBeLessThan(100_000);
    handles.close();
    expect([...new OpenHandles(path).entries()]).toEqual([[20_000, file(5)]]);
  });

  it('works without a journal, and closing what is not open does nothing', () => {
    const handles = new OpenHandles();
    handles.opened(4, file(7));
    handles.closed(4);
    handles.closed(4);
    expect(handles.size).toBe(0);
  });
});
