// @module-tag long
/** The space of a database under a schedule of snapshots. An hour of the schedule is a few hundred transactions here. */
import { hash } from 'node:crypto';
import { chown, mkdir, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { AttachingHost } from '../cluster/attaching-host.ts';
import { startLocalCluster, until } from '../demo/local-cluster.ts';
import { Postgres } from './postgres.ts';

const HOURS = 7;
const CHECKPOINTS_PER_HOUR = 2;
/** For each of four clients, between two checkpoints. */
const TRANSACTIONS = 75;
const BLOCK_BYTES = 4_096;
const ZEROS = Buffer.alloc(BLOCK_BYTES);

/** The rule of what to keep: the last two, and older ones thinned out. */
const isKept = (hour: number, now: number): boolean => hour > now - 2 || hour % 3 === 0;

/** Adds the blocks of all files below a directory to `blocks`, each by its place and its bytes. */
async function addBlocks(directory: string, blocks: Set<string>): Promise<void> {
  for (const entry of await readdir(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue;
    await using file = await open(join(entry.parentPath, entry.name));
    // WAL files are renamed, and an inode's number differs from snapshot to snapshot.
    const name = entry.parentPath.endsWith('/wal') ? 'wal' : entry.name;
    const bytes = await file.readFile();
    for (let at = 0; at < bytes.length; at += BLOCK_BYTES) {
      const block = bytes.subarray(at, at + BLOCK_BYTES);
      if (!block.equals(ZEROS)) blocks.add(`${name} ${at} ${hash('md5', block)}`);
    }
  }
}

it.for(['file', 'block'])(
  'PostgreSQL on a %s volume takes at most twice its size, plus what its snapshots hold',
  { timeout: 600_000 },
  async (type, { annotate }) => {
    const cluster = await startLocalCluster({ peers: 1, mounts: false });
    onTestFinished(() => cluster.close());
    const host = new AttachingHost(cluster.peer(0));
    onTestFinished(() => host.close());
    await host.start();
    const { peer } = host;
    const owner = Postgres.owner();
    const Opts = { type, size: '512M', uid: `${owner.uid}`, gid: `${owner.gid}` };
    await host.docker('Create', { Name: 'pg', Opts });
    await peer.holdfast('volume', 'attach', 'pg');
    onTestFinished(async () => {
      await peer.holdfast('volume', 'detach', 'pg');
    });
    // The catalog never changes, and would only make the test slow. The tables and the WAL are on the volume.
    const [data, tables, wal] = [
      join(cluster.root, 'data'),
      host.path('pg', 'tables'),
      host.path('pg', 'wal'),
    ];
    for (const directory of [data, tables]) {
      await mkdir(directory, { mode: 0o700 });
      await chown(directory, owner.uid, owner.gid);
    }
    const postgres = new Postgres(data, owner);
    onTestFinished(() => postgres.stop());
    await postgres.initialise('--no-sync', '--waldir', wal, '--wal-segsize', '4');
    await postgres.start();
    await postgres.query(`CREATE TABLESPACE volume LOCATION '${tables}'`);
    await postgres.pgbench([
      '-i',
      '-q',
      '-s',
      '1',
      '--tablespace=volume',
      '--index-tablespace=volume',
    ]);

    let kept: number[] = [];
    for (let hour = 1; hour <= HOURS; hour++) {
      for (let checkpoint = 0; checkpoint < CHECKPOINTS_PER_HOUR; checkpoint++) {
        await postgres.pgbench(['-n', '-c', '4', '-t', String(TRANSACTIONS)]);
        await postgres.query('CHECKPOINT');
      }
      await peer.holdfast('snapshot', 'create', `pg@${hour}`);
      for (const old of kept.filter((one) => !isKept(one, hour)))
        await peer.holdfast('snapshot', 'rm', `pg@${old}`);
      kept = [...kept, hour].filter((one) => isKept(one, hour));
    }
    await postgres.shutDown();

    const measure = async () => {
      const blocks = new Set<string>();
      const add = (hour: number) =>
        addBlocks(join(host.volumesPath, 'pg', '.snapshots', String(hour)), blocks);
      // The newest snapshot is the database as it is now.
      await add(HOURS);
      const bytes = blocks.size * BLOCK_BYTES;
      for (const hour of kept.slice(0, -1)) await add(hour);
      return {
        bytes,
        heldBytes: blocks.size * BLOCK_BYTES - bytes,
        digest: hash('md5', [...blocks].sort().join()),
      };
    };
    const before = await measure();
    const { bytes, heldBytes } = before;
    const stored = () => peer.metric('holdfast_chunks_live_bytes');
    await until('the repacking', async () => (await stored()) <= 2 * bytes + heldBytes);
    await annotate(`${bytes} bytes of files and ${heldBytes} of snapshots take ${await stored()}`);
    expect(await measure()).toEqual(before);
  },
);
