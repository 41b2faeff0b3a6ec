import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type BackupSnapshot,
  backup,
  initRepository,
  PathFilter,
  type Repository,
} from '@holdfast/backup';
import { DirectorySource } from '@holdfast/file-tree';
import { DirectoryStore } from '@holdfast/object-store';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { RestoreRequest } from '../backup/backup-volume.ts';
import { refuseHarm } from './refuse-harm.ts';

let root: string;
let repository: Repository;
let snapshot: BackupSnapshot;
const at = (path: string): string => join(root, path);

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), 'holdfast-harm-'));
  for (const path of ['from/out', 'to/in', 'to2/below', 'mounts/a b', 'data/identity'])
    await mkdir(at(path), { recursive: true });
  for (const path of ['from/süß', 'from/out/a', 'to/süß']) await writeFile(at(path), '');
  await symlink(at('to/in'), at('link'));
  await symlink(at('to2'), at('to/out'));
  execFileSync('mount', ['--bind', at('to/in'), at('mounts/a b')]);
  const store = new DirectoryStore(at('repository'));
  repository = await initRepository({ store, password: 'secret', cost: { N: 1024, r: 8, p: 1 } });
  ({ snapshot } = await backup(repository, {
    source: new DirectorySource(at('from')),
    path: '/v',
  }));
});
afterAll(async () => {
  execFileSync('umount', [at('mounts/a b')]);
  await rm(root, { recursive: true });
});

function check(to: string, needed: string, rules: Partial<RestoreRequest>): Promise<void> {
  const request = {
    snapshot,
    overwrite: 'always',
    isExact: false,
    lockWaitMs: 0,
    ...rules,
  } as const;
  const target = { where: 'host', directory: at(to) } as const;
  const { signal } = new AbortController();
  const planned = { request, target, needed: { it: at(needed) }, dataDirectory: at('data') };
  return refuseHarm(repository, planned, signal);
}

it.each([
  ['mounts', 'to2', { isExact: true }, /mounted at .*a b;/],
  ['to', 'to/in', { isExact: true, overwrite: 'never' }, 'would remove it'],
  ['to', 'link', { isExact: true }, 'would remove it'],
  ['to', 'to/out', { isExact: true }, 'would remove it'],
  ['to', 'mounts/a b', { isExact: true }, 'would remove it'],
  ['to/in', 'to', { isExact: true }, 'would change it'],
  ['data/identity', 'to', {}, "would change Holdfast's data directory"],
  ['to/new/deeper', 'to', { overwrite: 'never' }, 'would make a directory in it'],
  ['link/new', 'to', {}, 'would make a directory in it'],
  ['mounts/a b/new', 'to', {}, 'would make a directory in it'],
  ['to', 'to', {}, 'would change it'],
  ['to', 'to/süß', {}, "--exclude '/süß'"],
  ['to', 'to/süß', { path: 'süß' }, 'would overwrite it'],
  ['to', 'to/out', {}, "--exclude '/out'"],
  ['to', 'to/out/below', { filter: new PathFilter({ include: ['a'] }) }, "--exclude '/out'"],
] as const)('refuses a restore to %s that needs %s, with %j', async (to, needed, rules, text) => {
  await expect(check(to, needed, rules)).rejects.toThrow(text);
});

it.each([
  ['to', 'to2', { isExact: true }],
  ['new', 'to2', { isExact: true }],
  ['mounts/a b', 'mounts', { isExact: true }],
  ['mounts/a b/new', 'mounts', {}],
  ['mounts', 'to2', {}],
  ['to', 'to/in', {}],
  ['to/in', 'to', {}],
  ['to', 'to/süß', { overwrite: 'never' }],
  ['to', 'to/süß', { filter: new PathFilter({ exclude: ['/süß'] }) }],
  ['to', 'to/süß', { filter: new PathFilter({ include: ['*.sql'] }) }],
  ['to', 'to/out', { filter: new PathFilter({ include: ['*.sql'] }) }],
] as const)('allows a restore to %s that needs %s, with %j', async (to, needed, rules) => {
  await expect(check(to, needed, rules)).resolves.toBeUndefined();
});
