import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DatabaseAdvice } from './databases.ts';
import { MountRoot } from './mount-root.ts';
import { QuietLog } from './testing/quiet-log.ts';

const volume = (access: string) => ({
  name: 'v',
  createdAt: '',
  status: { access },
  inUseBy: [],
});

describe('advice on databases', () => {
  let root: string;
  let log: QuietLog;
  let advice: DatabaseAdvice;
  let noted: string[];
  beforeEach(() => {
    noted = [];
    const noteDatabase = async (name: string, server: string): Promise<void> => {
      noted.push(`${name} ${server}`);
    };
    root = mkdtempSync(join(tmpdir(), 'holdfast-databases-'));
    log = new QuietLog();
    advice = new DatabaseAdvice(new MountRoot(root), { noteDatabase }, log);
  });
  afterEach(() => rmSync(root, { recursive: true }));
  const put = (path: string): void => {
    mkdirSync(dirname(join(root, 'v', path)), { recursive: true });
    writeFileSync(join(root, 'v', path), '');
  };

  it.each([
    ['PG_VERSION', 'PostgreSQL'],
    ['18/docker/PG_VERSION', 'PostgreSQL'],
    ['ibdata1', 'MySQL or MariaDB'],
    ['data/mysql.ibd', 'MySQL'],
    ['appendonlydir/appendonly.aof.manifest', 'Redis or Valkey'],
    ['data/appendonly.aof', 'Redis or Valkey'],
  ])('knows one by %s, and tells it once', async (path, server) => {
    put(path);
    for (let look = 0; look < 2; look++) await advice.look(volume('many'));
    expect(advice.of(volume('many'))).toMatch(
      new RegExp(`^${server} keeps .* 'holdfast volume set v access=single'$`),
    );
    expect(log.events).toEqual(['volume.database']);
    expect(advice.of(volume('single'))).toBeUndefined();
  });

  it('tells the cluster until it knows, and goes by what other hosts have seen', async () => {
    const known = { ...volume('many'), status: { access: 'many', database: 'PostgreSQL' } };
    expect(advice.of(known)).toMatch(/^PostgreSQL keeps/);
    put('PG_VERSION');
    for (const one of [volume('many'), volume('many'), known]) await advice.look(one);
    expect(noted).toEqual(['v PostgreSQL', 'v PostgreSQL']);
  });

  it('says nothing of other files, of what cannot be seen, and of volumes that are right', async () => {
    put('PG_VERSION.txt');
    await advice.look(volume('many'));
    await advice.look({ ...volume('many'), name: 'none' });
    put('PG_VERSION');
    await advice.look(volume('single'));
    expect(log.events).toEqual([]);
    await advice.look(volume('many'));
    // Removed on another host, and made again.
    expect(advice.of({ ...volume('many'), createdAt: 'later' })).toBeUndefined();
    advice.forget('v');
    expect(advice.of(volume('many'))).toBeUndefined();
  });
});
