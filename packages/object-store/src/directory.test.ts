import { readdirSync } from 'node:fs';
import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryStore } from './directory.ts';

it('has a removal on disk when it returns', async () => {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-store-'));
  onTestFinished(() => rm(root, { recursive: true }));
  const store = new DirectoryStore(root);
  for (const key of ['index/a', 'index/b']) await store.put(key, Buffer.of(1));
  const handle = await open(root, 'r');
  await handle.close();
  const sync = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'sync');
  onTestFinished(() => sync.mockRestore());
  const synced: string[][] = [];
  sync.mockImplementation(async function (this: FileHandle) {
    synced.push(readdirSync(`/proc/self/fd/${this.fd}`));
  });
  await store.delete('index/a');
  await store.delete('missing/a');
  expect(synced).toEqual([['b']]);
});
