import { appendFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { Acknowledger, command } from './processes.ts';

const WRITER = fileURLToPath(new URL('./sqlite-writer.ts', import.meta.url));

describe('SQLite with synchronous=FULL', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.volume('sqlite');
  });
  afterAll(async () => {
    await cluster?.close();
  });

  /** Kills the writer in the middle and looks at the database on another host. */
  async function killed(file: string, meanwhile: () => Promise<void>): Promise<void> {
    const path = (peer: number): string => join(cluster.peer(peer).mountPath, 'sqlite', file);
    const writer = new Acknowledger(process.execPath, [WRITER, path(0)]);
    await writer.atLeast(50);
    await meanwhile();
    await writer.atLeast(writer.acknowledged.length + 50);
    await writer.kill();
    expect(await command('sqlite3', [path(1), 'PRAGMA integrity_check'])).toBe('ok\n');
    const present = new Set(
      (await command('sqlite3', [path(1), 'SELECT id FROM rows'])).split('\n'),
    );
    expect(writer.acknowledged.filter((id) => !present.has(id))).toEqual([]);
  }

  it('keeps every committed row when the writer is killed', async () => {
    await killed('writer.db', async () => {});
  });

  it('keeps every row that two hosts commit to a write-ahead log at a full quota', async () => {
    await cluster.untilSettled();
    await cluster.peer(0).holdfast('volume', 'create', 'full');
    const path = (peer: number): string => join(cluster.peer(peer).mountPath, 'full', 'db');
    using here = new DatabaseSync(path(0));
    using there = new DatabaseSync(path(1));
    here.exec('PRAGMA journal_mode=WAL; CREATE TABLE rows (bytes)');
    const index = statSync(`${path(0)}-shm`);
    expect.soft(index.blocks * 512).toBe(index.size);
    await cluster.peer(0).holdfast('volume', 'set', 'full', 'size=128K');
    there.exec('INSERT INTO rows VALUES (1)');
    // This leaves a long log, so later rows need no more room in it.
    expect(() => here.exec('INSERT INTO rows VALUES (randomblob(300000))')).toThrow('full');
    for (const length of [1024, 256, 64, 16, 4, 1]) {
      expect(() => {
        for (;;) appendFileSync(`${path(0)}.other`, Buffer.alloc(length));
      }).toThrow('ENOSPC');
    }
    for (const host of [here, there, here, there])
      host.exec('INSERT INTO rows VALUES (randomblob(3000))');
    expect(here.prepare('SELECT rowid FROM rows').all()).toHaveLength(5);
  });

  it('keeps every committed row when a peer is killed under the writer', async () => {
    await killed('peer.db', async () => {
      await cluster.peer(2).killNode();
    });
    cluster.peer(2).startNode();
    await cluster.peer(2).ready();
  });
});
