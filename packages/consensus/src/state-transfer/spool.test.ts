import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { EMPTY_MEMBERSHIP } from '@holdfast/raft';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { StateSpool } from './spool.ts';

const META = { index: 7, term: 1, membership: EMPTY_MEMBERSHIP };
const NO_SPACE = { code: 'ENOSPC' };
let directory: string;
let spool: StateSpool;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'holdfast-spool-'));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64m', 'tmpfs', directory]);
  spool = new StateSpool(directory);
});
afterEach(() => {
  execFileSync('umount', [directory]);
  rmSync(directory, { recursive: true });
});

async function* mebibytes(count: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < count; at++) yield new Uint8Array(2 ** 20);
}

it('refuses a state that has no space to be installed, and keeps nothing of it', async () => {
  await expect(spool.store(1, META, mebibytes(24))).rejects.toMatchObject(NO_SPACE);
  expect(readdirSync(directory)).toEqual([]);
  await spool.store(2, META, mebibytes(8));
});

it('does not give the same space to two groups', async () => {
  await spool.store(1, META, mebibytes(7));
  await expect(spool.store(2, META, mebibytes(7))).rejects.toMatchObject(NO_SPACE);
  await spool.remove(1);
  await spool.store(2, META, mebibytes(7));
});

it('removes what a crash has left of an incoming state', async () => {
  writeFileSync(join(directory, '1.state.part'), 'half');
  await spool.remove(1);
  expect(readdirSync(directory)).toEqual([]);
});
