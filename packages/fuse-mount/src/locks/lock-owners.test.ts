import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeReference } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { LockOwners } from './lock-owners.ts';

const node = (ino: number) => ({ volume: 1, ino }) as unknown as NodeReference;
const OWNER = '18446744073709551615';

describe('LockOwners', () => {
  let directory: string;
  let path: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-locks-'));
    path = join(directory, 'locks');
  });
  afterEach(() => {
    rmSync(directory, { recursive: true });
  });

  it('knows after a restart who may hold a lock', async () => {
    const first = new LockOwners(path);
    first.locking(node(5), OWNER, 20);
    first.locking(node(5), OWNER, 20);
    first.locking(node(6), '1', 22);
    await first.release(node(6), '1', async () => {});
    await first.release(node(7), '1', async () => {});
    const second = new LockOwners(path);
    expect([second.mayHold(node(5), OWNER), second.mayHold(node(6), '1')]).toEqual([true, false]);
    expect(readFileSync(path, 'latin1')).toBe(`+1 5 ${OWNER} 20\n`);
    first.close();
    second.close();
  });

  it('names whose locks end with the last close of a file, also after a restart', async () => {
    const first = new LockOwners(path);
    first.locking(node(5), '9', 20);
    first.locking(node(5), '1', 20);
    first.locking(node(5), '1', 22);
    expect(first.endingWith(20)).toEqual(['9']);
    expect(first.endingWith(22)).toEqual([]);
    first.closed(20);
    const second = new LockOwners(path);
    expect([second.endingWith(20), second.endingWith(22)]).toEqual([[], ['1']]);
    await second.release(node(5), '1', async () => {});
    expect([second.endingWith(22), second.mayHold(node(5), '1')]).toEqual([[], false]);
    first.close();
    second.close();
  });

  it('knows through which open files flock was called, also after restarts', () => {
    const first = new LockOwners(path);
    for (const handle of [20, 22]) first.flocking(handle);
    first.closed(22);
    first.close();
    new LockOwners(path).close();
    const third = new LockOwners(path);
    expect([third.mayHoldFlock(20), third.mayHoldFlock(22)]).toEqual([true, false]);
    third.close();
  });

  it('refuses what is not a journal', () => {
    writeFileSync(path, 'x\n');
    expect(() => new LockOwners(path)).toThrow(/journal of locks/);
  });
});
