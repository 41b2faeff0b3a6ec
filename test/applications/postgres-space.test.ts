// @module-tag long
/** The space of a database under a schedule of snapshots. An hour of the schedule is a few hundred transactions here. */
import { hash } from 'node:crypto';
import { chown, mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { FileSystem, NodeReference } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { presentOf, snapshotRoot } from '../../packages/volume-jobs/src/snapshot-hold.ts';
import { connectToCluster } from '../../packages/volume-jobs/src/this-host.ts';
import { AttachingHost } from '../cluster/attaching-host.ts';
import { startLocalCluster, until } from '../demo/local-cluster.ts';
import { Postgres } from './postgres.ts';

const HOURS = 7;
const CHECKPOINTS_PER_HOUR = 2;
/** For each of four clients, between two checkpoints. */
const TRANSACTIONS = 75;
const BLOCK_BYTES = 4_096;
const READ_BYTES = 2 ** 20;
const ZEROS = Buffer.alloc(BLOCK_BYTES);

/** The rule of what to keep: the last two, and older ones thinned out. */
const isKept = (hour: number, now: number): boolean => hour > now - 2 || hour % 3 === 0;

const AS_ROOT = { uid: 0, gid: 0, pid: 0, requestId: 0 };

/** Adds the blocks of all files below a directory to `blocks`, each by its place and its bytes. A block volume has one file, its image. */
async function addBlocks(
  fileSystem: FileSystem,
  directory: NodeReference,
  blocks: Set<string>,
): Promise<void> {
  for (const { node, attributes } of (await fileSystem.readDirectory(directory, 0, 256, AS_ROOT))
    .entries) {
    if (attributes.kind === 'directory') await addBlocks(fileSystem, node, blocks);
    for (let at = 0; attributes.kind === 'file' && at < attributes.size; at += READ_BYTES) {
      const bytes = Buffer.concat(await fileSystem.read(node, at, READ_BYTES, AS_ROOT));
      for (let from = 0; from < bytes.length; from += BLOCK_BYTES) {
        const block = bytes.subarray(from, from + BLOCK_BYTES);
        if (!block.equals(ZEROS)) blocks.add(`${node.ino} ${at + from} ${hash('md5', block)}`);
      }
    }
  }
}

it.for(['file', 'block'])(
  'PostgreSQL on a %s volume takes at most twice its size, plus what its snapshots hold',
  { timeout: 600_000 },
  async (type, { annotate }) => {
    const cluster = await startLocalCluster({ peers: 1, mounts: false, timeScale: 0.1 });
    onTestFinished(() => cluster.close());
    const host = new AttachingHost(cluster.peer(0));
    onTestFinished(() => host.close());
    await host.start();
    const { peer } = host;
    const owner = Postgres.owner();
    const Opts = { type, size: '192M', uid: `${owner.uid}`, gid: `${owner.gid}` };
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
      await using ending = new AsyncDisposableStack();
      const client = ending.adopt(await connectToCluster(peer.dataDirectory), (one) => one.close());
      const [fileSystem, root] = [
        client.fileSystem(),
        presentOf(await client.volumes.byName('pg')),
      ];
      const add = async (hour: number) =>
        addBlocks(fileSystem, await snapshotRoot(fileSystem, root, String(hour)), blocks);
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
