import { chmod, mkdtemp, readdir, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectoryStore } from '@holdfast/object-store';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { initRepository, openRepository } from './repository.ts';

const COST = { N: 1024, r: 8, p: 1 };

describe('a repository', () => {
  let root: string;
  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), 'holdfast-backup-'));
  });
  afterEach(async () => {
    await rm(root, { recursive: true, force: true });
  });

  it('opens with each of its passwords and with no other', async () => {
    const store = new DirectoryStore(root);
    const made = await initRepository({ store, password: 'first', cost: COST });
    await made.addKey('second', COST);
    for (const password of ['first', 'second']) {
      const opened = await openRepository({ store, password });
      expect(opened.config).toEqual(made.config);
    }
    await expect(openRepository({ store, password: 'third' })).rejects.toMatchObject({
      code: 'EACCES',
    });
  });

  it.each(['config', 'keys'])('is not opened with an overlarge %s file', async (kind) => {
    const options = { store: new DirectoryStore(root), password: 'secret', cost: COST };
    const [key] = await (await initRepository(options)).ids('keys');
    const path = join(root, kind === 'config' ? kind : `keys/${key}`);
    await chmod(path, 0o600);
    await truncate(path, 2 ** 33);
    await expect(openRepository(options)).rejects.toMatchObject({
      code: 'CORRUPT',
      message: expect.stringContaining('too large'),
    });
  });

  it('reads no overlarge settings, as they are stored or as they unpack', async () => {
    const store = new DirectoryStore(root);
    const repository = await initRepository({ store, password: 'secret', cost: COST });
    const id = await repository.save('holdfast', { padding: ' '.repeat(65 * 2 ** 20) });
    await expect(repository.load('holdfast', id)).rejects.toMatchObject({ code: 'CORRUPT' });
    await chmod(join(root, 'holdfast', id), 0o600);
    await truncate(join(root, 'holdfast', id), 2 ** 33);
    await expect(repository.load('holdfast', id)).rejects.toThrow('too large');
  });

  it('is not made twice, and is missed where there is none', async () => {
    const store = new DirectoryStore(root);
    const options = { store, password: 'secret', cost: COST };
    await expect(openRepository(options)).rejects.toMatchObject({ code: 'NOT_FOUND' });
    await initRepository(options);
    await expect(initRepository(options)).rejects.toMatchObject({ code: 'EEXIST' });
  });

  it.each(['snapshots', 'index'] as const)(
    'is not made over %s without a config',
    async (folder) => {
      const options = { store: new DirectoryStore(root), password: 'secret', cost: COST };
      await (await initRepository(options)).save(folder, Buffer.from('{}'));
      await options.store.delete('config');
      await expect(initRepository(options)).rejects.toThrow('put a copy of it back');
      await expect(openRepository(options)).rejects.toThrow('put a copy of it back');
    },
  );

  it('says so when it has lost its keys', async () => {
    const options = { store: new DirectoryStore(root), password: 'secret', cost: COST };
    await initRepository(options);
    await rm(join(root, 'keys'), { recursive: true });
    await expect(openRepository(options)).rejects.toThrow('put a copy of them back');
  });

  it('opens beside the key that an interrupted init has left, whichever comes first', async () => {
    const store = new DirectoryStore(root);
    const options = { store, password: 'secret', cost: COST };
    const configs = new Map<string, Uint8Array>();
    while (configs.size < 2) {
      configs.set((await initRepository(options)).config.id, await store.get('config'));
      await store.delete('config');
    }
    for (const [id, bytes] of configs) {
      await store.put('config', bytes);
      expect((await openRepository(options)).config.id).toBe(id);
      await store.delete('config');
    }
  });

  it('refuses an object that was changed', async () => {
    const store = new DirectoryStore(root);
    const made = await initRepository({ store, password: 'secret', cost: COST });
    const id = await made.save('snapshots', { text: 'hello' });
    expect(await made.load('snapshots', id)).toEqual({ text: 'hello' });
    const bytes = Buffer.from(await store.get(`snapshots/${id}`));
    bytes[20] = (bytes[20] ?? 0) ^ 1;
    await store.delete(`snapshots/${id}`);
    await store.put(`snapshots/${id}`, bytes);
    await expect(made.load('snapshots', id)).rejects.toMatchObject({ code: 'CORRUPT' });
    expect(await readdir(join(root, 'tmp'))).toEqual([]);
  });
});
