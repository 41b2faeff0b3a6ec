import { appendFileSync, constants, mkdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { codeOf } from '../cluster/error-code.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';
import { Acknowledger, command } from './processes.ts';

const WRITER = fileURLToPath(new URL('./sqlite-writer.ts', import.meta.url));
const { O_CREAT, O_RDWR } = constants;
const F_WRLCK = 1;

/** Adds one to a counter in LMDB and prints it. With a second argument it goes on for ever. */
const LMDB_COUNTER = `
import lmdb, sys
environment = lmdb.open(sys.argv[1])
while True:
    with environment.begin(write=True) as transaction:
        count = int(transaction.get(b'count', b'0')) + 1
        transaction.put(b'count', b'%d' % count)
    print(count, flush=True)
    if len(sys.argv) == 2: break`;

/** The same in Berkeley DB. With 'stay' it counts to ten and keeps the database open. After a crash it has to 'recover'. */
const BERKELEY_COUNTER = `
import sys
from bsddb3 import db
environment = db.DBEnv()
flags = db.DB_CREATE | db.DB_INIT_MPOOL | db.DB_INIT_LOCK | db.DB_INIT_LOG | db.DB_INIT_TXN
environment.open(sys.argv[1], flags | (db.DB_RECOVER if 'recover' in sys.argv else 0))
table = db.DB(environment)
table.open('counts', db.DB_BTREE, db.DB_CREATE | db.DB_AUTO_COMMIT)
while True:
    count = int(table.get(b'count', b'0')) + 1
    table.put(b'count', b'%d' % count)
    print(count, flush=True)
    if 'stay' not in sys.argv: break
    if count == 10: sys.stdin.read()`;

let cluster: LocalCluster;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3 });
  await cluster.volume('sqlite');
});
afterAll(async () => {
  await cluster?.close();
});

describe('SQLite with synchronous=FULL', () => {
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

  it('keeps every row that two connections commit to a write-ahead log at a full quota', async () => {
    await cluster.untilSettled();
    await cluster.peer(0).holdfast('volume', 'create', 'full');
    const path = (peer: number): string => join(cluster.peer(peer).mountPath, 'full', 'db');
    using here = new DatabaseSync(path(0));
    using there = new DatabaseSync(path(0));
    here.exec('PRAGMA journal_mode=WAL; CREATE TABLE rows (bytes)');
    const index = statSync(`${path(0)}-shm`);
    expect.soft(index.blocks * 512).toBe(index.size);
    await cluster.peer(0).holdfast('volume', 'set', 'full', 'size=128K');
    there.exec('INSERT INTO rows VALUES (1)');
    // This leaves a long log, so later rows need no more space in it.
    expect(() => here.exec('INSERT INTO rows VALUES (randomblob(300000))')).toThrow('full');
    for (const length of [1024, 256, 64, 16, 4, 1]) {
      expect(() => {
        for (;;) appendFileSync(`${path(0)}.other`, Buffer.alloc(length));
      }).toThrow('ENOSPC');
    }
    for (const connection of [here, there, here, there])
      connection.exec('INSERT INTO rows VALUES (randomblob(3000))');
    expect(here.prepare('SELECT rowid FROM rows').all()).toHaveLength(5);
  });

  it('keeps every committed row when a peer is killed under the writer', {
    tags: 'long',
  }, async () => {
    await killed('peer.db', async () => {
      await cluster.peer(2).killNode();
    });
    cluster.peer(2).startNode();
    await cluster.peer(2).ready();
  });
});

describe('a database that shares memory through a file', () => {
  const at = (peer: number, ...names: string[]): string =>
    join(cluster.peer(peer).mountPath, 'shared', ...names);
  const probe = (): Probe => {
    const one = new Probe();
    onTestFinished(() => one.close());
    return one;
  };
  beforeAll(async () => {
    await cluster.untilSettled();
    await cluster.volume('shared');
    mkdirSync(at(0, 'data'));
  });

  it('belongs to one host from its first lock until its last close, beyond a killed mount daemon', async () => {
    const [here, there] = [probe(), probe()];
    const own = await here.call('open', at(0, 'plain-shm'), O_CREAT | O_RDWR);
    const other = await there.call('open', at(1, 'plain-shm'), O_RDWR);
    await here.call('lock', own, 'set', 'read', 128, 1);
    await here.call('lock', own, 'set', 'unlock', 0, 0);
    process.kill(await cluster.peer(0).mountDaemonPid(), 'SIGKILL');
    expect(await there.call('lock', other, 'get', 'read', 0, 1)).toMatchObject({ type: F_WRLCK });
    for (const how of ['set', 'wait'] as const)
      expect(await codeOf(there.call('lock', other, how, 'read', 0, 1))).toBe('EAGAIN');
    await here.call('close', own);
    await there.call('lock', other, 'wait', 'write', 0, 1);
  });

  it('is refused to LMDB on a second host, which takes over when the first program has died', async () => {
    const count = (peer: number) => ['-c', LMDB_COUNTER, at(peer, 'lmdb')];
    const writer = new Acknowledger('/usr/bin/python3', [...count(0), 'for ever']);
    onTestFinished(() => writer.kill());
    await writer.atLeast(10);
    await expect(command('/usr/bin/python3', count(1))).rejects.toThrow('temporarily unavailable');
    await command('/usr/bin/python3', count(0));
    await writer.kill();
    const last = Number(writer.acknowledged.at(-1));
    expect(Number(await command('/usr/bin/python3', count(1)))).toBeGreaterThan(last);
  });

  it('is refused to Berkeley DB on a second host, which takes over when the first program has died', async () => {
    mkdirSync(at(0, 'berkeley'));
    const count = (peer: number) => ['-c', BERKELEY_COUNTER, at(peer, 'berkeley')];
    const writer = new Acknowledger('/usr/bin/python3', [...count(0), 'stay']);
    onTestFinished(() => writer.kill());
    await writer.atLeast(10);
    await expect(command('/usr/bin/python3', count(1))).rejects.toThrow('temporarily unavailable');
    await command('cksum', [at(1, 'berkeley', '__db.001')]); // as a backup reads it
    await writer.kill();
    const last = Number(writer.acknowledged.at(-1));
    expect(Number(await command('/usr/bin/python3', [...count(1), 'recover']))).toBeGreaterThan(
      last,
    );
  });

  it('is refused to SQLite in WAL mode on a second host, which takes over after a power cut', {
    tags: 'long',
  }, async () => {
    const [first, second, third] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
    const writer = new Acknowledger(process.execPath, [WRITER, at(0, 'data', 'db'), 'WAL']);
    onTestFinished(() => writer.kill());
    await writer.atLeast(50);
    const query = (sql: string) => command('sqlite3', [at(1, 'data', 'db'), sql]);
    await expect(query('PRAGMA wal_checkpoint')).rejects.toThrow('locking protocol');
    const reason = `data/db-shm is in use on ${first.name}. SQLite in WAL mode`;
    expect(second.log('mount')).toContain(reason);
    expect(await second.holdfast('volume', 'inspect', 'shared')).toContain(reason);

    // A mount daemon that dies earlier, beside a living peer, keeps its session for longer than the dead host.
    const program = probe();
    const fd = await program.call('open', join(third.mountPath, 'sqlite', 'f'), O_CREAT | O_RDWR);
    await program.call('lock', fd, 'set', 'write', 0, 0);
    process.kill(third.keeperPid, 'SIGSTOP');
    try {
      process.kill(await third.mountDaemonPid(), 'SIGKILL');
      // The first host may lead the shard. These commits come after its record of that death, which the next leader needs.
      await writer.atLeast(writer.acknowledged.length + 50);
      await Promise.all([first.killNode(), first.loseMount()]);
      await writer.kill();
      const present = new Set((await query('SELECT id FROM rows')).split('\n'));
      expect(writer.acknowledged.filter((id) => !present.has(id))).toEqual([]);
      expect(await query('PRAGMA integrity_check')).toBe('ok\n');
    } finally {
      process.kill(third.keeperPid, 'SIGCONT');
    }
    await program.call('write', fd, Buffer.from('still open'), 0);
  });
});
