import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { MountRoot } from '@holdfast/attachment/mount-root';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DatabaseSearch } from './databases.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QuietLog } from './testing/quiet-log.ts';

describe('the search for a database', () => {
  let root: string;
  let log: QuietLog;
  let backend: MemoryBackend;
  let search: DatabaseSearch;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'holdfast-databases-'));
    log = new QuietLog();
    backend = new MemoryBackend();
    search = new DatabaseSearch(new MountRoot(root), backend, log);
  });
  afterEach(() => rmSync(root, { recursive: true }));
  const put = (paths: string): void => {
    for (const path of paths.split(' ')) {
      mkdirSync(dirname(join(root, 'v', path)), { recursive: true });
      writeFileSync(join(root, 'v', path), '');
    }
  };
  const find = (): Promise<string | undefined> => search.find('v', new AbortController().signal);
  const check = async (): Promise<unknown> => {
    const [volume] = await backend.list();
    return volume && (await search.check(volume, 10_000)).status['advice'];
  };

  it.each([
    ['PG_VERSION', 'PostgreSQL'],
    ['any-name/PG_VERSION', 'PostgreSQL'],
    ['18/docker/PG_VERSION', 'PostgreSQL'],
    ['ibdata1', 'MySQL or MariaDB'],
    ['data/ibdata1 data/mysql.ibd', 'MySQL'],
    ['db/WiredTiger db/journal/log', 'MongoDB'],
    ['appendonlydir/appendonly.aof.manifest', 'Redis or Valkey'],
    ['dump.rdb', 'Redis or Valkey'],
    ['dump.rdb nodes.conf', 'Redis or Valkey'],
    ['default.etcd/member/snap/db default.etcd/member/wal/0.wal', 'etcd'],
    ['data/chunks_head/000001 data/wal/00000000', 'Prometheus'],
  ])('knows one by %s', async (paths, server) => {
    put(paths);
    expect(await find()).toBe(server);
  });

  it.each(['PG_VERSION.txt', 'index.html dump.rdb', 'wal/0 lock', 'tests/fixtures/old/PG_VERSION'])(
    'finds none in %s',
    async (paths) => {
      put(paths);
      expect(await find()).toBeUndefined();
    },
  );

  it('fails when the volume cannot be listed, and does not say that it has none', async () => {
    await expect(find()).rejects.toMatchObject({ code: 'ENOENT' });
  });

  it('tells the cluster and the log once', async () => {
    put('PG_VERSION');
    await backend.create('v', {});
    for (let round = 0; round < 2; round++)
      expect(await check()).toMatch(/because PostgreSQL .* 'holdfast volume set v access=many'$/);
    expect(log.events).toEqual(['volume.database']);
  });

  it('leaves a volume alone whose access was chosen', async () => {
    put('PG_VERSION');
    await backend.create('v', { access: 'many' });
    expect(await check()).toBeUndefined();
  });
});
