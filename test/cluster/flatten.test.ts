// @module-tag long
/** Long series of rollbacks and clones on real peers, whose leaders die meanwhile. */
import { randomBytes } from 'node:crypto';
import { open, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

/** HOLDFAST_FLATTEN_ROUNDS=1000 asks for more. */
const ROUNDS = Number(process.env['HOLDFAST_FLATTEN_ROUNDS'] ?? 40);
const LONG_ENOUGH = { timeout: 300_000 + ROUNDS * 3_000 };
const FILES = 8;
const FILE_BYTES = 512 * 1024;

let cluster: LocalCluster;
let client: ClusterClient;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, timeScale: 0.1 });
  await cluster.untilThreeMembers();
  client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
});
afterAll(async () => {
  await client?.close();
  await cluster?.close();
});

const holdfast = (...words: string[]): Promise<string> => cluster.peer(0).holdfast(...words);
const at = (host: number, ...names: string[]): string =>
  join(cluster.peer(host).mountPath, ...names);

/** The files that a line of volumes must show. */
class Files {
  readonly #contents = Array.from({ length: FILES }, () => randomBytes(FILE_BYTES));

  async writeAll(volume: string): Promise<void> {
    for (const [file, bytes] of this.#contents.entries())
      await writeFile(at(0, volume, String(file)), bytes, { flush: true });
  }

  /** Overwrites half of one file. */
  async change(volume: string, round: number): Promise<void> {
    const bytes = randomBytes(FILE_BYTES / 2);
    const offset = (Math.floor(round / FILES) % 2) * bytes.length;
    this.#contents[round % FILES]?.set(bytes, offset);
    await using file = await open(at(0, volume, String(round % FILES)), 'r+');
    await file.write(bytes, 0, bytes.length, offset);
    await file.sync();
  }

  /** The names in a volume whose files should not be there, or have other bytes. */
  async wrongIn(volume: string): Promise<string[]> {
    const wrong = new Set(await readdir(at(2, volume)));
    for (const [file, bytes] of this.#contents.entries())
      if ((await readFile(at(1, volume, String(file)))).equals(bytes)) wrong.delete(String(file));
    return [...wrong];
  }
}

async function killLeaderAt(round: number, volume: string): Promise<void> {
  if (round !== Math.floor(ROUNDS / 2)) return;
  const leader = await cluster.leaderOf(volume);
  await leader.killNode();
  leader.startNode();
  await leader.ready();
}

async function untilPeersKeep(bytes: number): Promise<void> {
  for (const peer of cluster.peers)
    await until(
      `${peer.name} to keep at most ${bytes} bytes`,
      async () => (await peer.metric('holdfast_chunks_live_bytes')) <= bytes,
      240_000,
    );
}

it(
  'a volume that is rolled back again and again takes the space of a new one',
  LONG_ENOUGH,
  async () => {
    const files = new Files();
    await cluster.volume('v');
    await files.writeAll('v');
    for (let round = 0; round < ROUNDS; round++) {
      await files.change('v', round);
      await client.snapshots.create('v', `s${round}`);
      await writeFile(at(0, 'v', 'undone'), randomBytes(100_000));
      await client.snapshots.rollBack('v', `s${round}`, { force: false });
      await killLeaderAt(round, 'v');
    }
    expect(await files.wrongIn('v')).toEqual([]);
    for (const { name } of await client.snapshots.list('v'))
      await client.snapshots.remove('v', name);
    await untilPeersKeep(1.5 * FILES * FILE_BYTES);
    expect(await files.wrongIn('v')).toEqual([]);
    await holdfast('fsck', '--read-data');
    await client.volumes.remove('v', { force: true, forGood: true });
  },
);

it(
  'so does the last of many clones of clones, in both shards, when the others are deleted',
  LONG_ENOUGH,
  async () => {
    const files = new Files();
    await cluster.volume('c0');
    await files.writeAll('c0');
    for (let round = 0; round < ROUNDS; round++) {
      const [origin, clone] = [`c${round}`, `c${round + 1}`];
      await files.change(origin, round);
      await client.snapshots.create(origin, 's');
      if (round % 10 > 0) await client.volumes.clone(clone, `${origin}@s`, {});
      else
        await holdfast(
          'volume',
          'create',
          clone,
          '--from',
          `${origin}@s`,
          '--shard',
          round % 20 ? '1' : '2',
        );
      await client.volumes.remove(origin, { force: true, forGood: true });
      await killLeaderAt(round, clone);
    }
    expect(await files.wrongIn(`c${ROUNDS}`)).toEqual([]);
    await untilPeersKeep(1.5 * FILES * FILE_BYTES);
    expect(await files.wrongIn(`c${ROUNDS}`)).toEqual([]);
    await holdfast('fsck', '--read-data');
    await client.volumes.remove(`c${ROUNDS}`, { force: true, forGood: true });
    await until('no chunks', async () => (await cluster.metric('holdfast_chunks_stored')) === 0);
  },
);
