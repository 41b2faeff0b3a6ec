/** `holdfast cluster recover` with real processes, which are killed while a program writes. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';

let cluster: LocalCluster;
afterEach(() => cluster?.close());

const WRITER = join(import.meta.dirname, 'acknowledged-writer.ts');

/** Runs the writer in a directory. `acknowledged` is the last line whose fsync has returned. */
function startWriter(directory: string) {
  const child = spawn(process.execPath, [WRITER, directory], { stdio: ['pipe', 'pipe', 'ignore'] });
  let acknowledged = 0;
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    acknowledged += text.split('\n').length - 1;
  });
  return { acknowledged: () => acknowledged, ended: once(child, 'close') };
}

/** Checks that what is left is a prefix of what the writer did (P2), and returns its lines. */
async function linesLeft(directory: string, damaged: readonly string[] = []): Promise<number> {
  const lines = (await readFile(join(directory, 'log'), 'utf8')).split('\n').slice(0, -1);
  expect(lines).toEqual(lines.map((_, at) => `line ${at + 1}`));
  for (let line = 10; line < lines.length; line += 10) {
    const found = await readFile(join(directory, `file-${line}`)).then(
      (bytes) => (bytes.equals(Buffer.alloc(100_000, `${line},`)) ? 'whole' : 'wrong'),
      (error: NodeJS.ErrnoException) => error.code,
    );
    expect(found).toBe(damaged.includes(`/w/file-${line}`) ? 'EIO' : 'whole');
  }
  expect(existsSync(join(directory, `file-${Math.floor(lines.length / 10) * 10 + 10}`))).toBe(
    false,
  );
  return lines.length;
}

/**
 * Returns a number of acknowledged lines that the survivors are sure to have. Of the later ones, the
 * last may be only on the hosts that die. The writer goes on.
 */
async function untilSomeAreOn(
  survivors: readonly LocalPeer[],
  { acknowledged }: ReturnType<typeof startWriter>,
): Promise<number> {
  await until('some lines', () => acknowledged() >= 100);
  const safe = acknowledged();
  // A snapshot brings all lines into the log.
  await cluster.peer(0).holdfast('snapshot', 'create', 'v');
  const commits = async (peer: LocalPeer) => (await peer.status()).shards.map((one) => one.commit);
  const all = await Promise.all(cluster.peers.map(commits));
  await until('survivors that have them', async () =>
    (await Promise.all(survivors.map(commits))).every((own) =>
      all.every((other) => other.every((commit, shard) => (own[shard] ?? 0) >= commit)),
    ),
  );
  const before = acknowledged();
  await until('more lines', () => acknowledged() > before + 20);
  return safe;
}

function kill(...peers: readonly LocalPeer[]): Promise<unknown> {
  return Promise.all(peers.map((peer) => peer.killNode()));
}

it('makes a cluster of one host of three, refuses the lost ones, and grows again', async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  const [left, lost, alsoLost] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
  await Promise.all([cluster.untilSettled(), left.startMount()]);
  const volume = await cluster.volume('v');
  await expect(left.holdfast('cluster', 'recover', '--yes')).rejects.toThrow('nothing to recover');

  const writer = startWriter(join(volume, 'w'));
  const safe = await untilSomeAreOn([left], writer);
  await kill(lost, alsoLost);
  const found = await left.holdfast('cluster', 'recover');
  expect(found).toMatch(/are left: h1\n.*are lost: h2, h3\n/);
  expect(found).toContain('Nothing was changed');
  expect(readdirSync(left.dataDirectory).join()).not.toContain('recovery');
  expect(await left.holdfast('status')).toContain("'holdfast cluster recover'");

  expect(await left.holdfast('cluster', 'recover', '--yes')).toContain('is recovered, on h1');
  await writer.ended;
  const lines = await linesLeft(join(volume, 'w'));
  expect(lines).toBeGreaterThanOrEqual(safe);
  const data = randomBytes(3_000_000);
  await writeFile(join(volume, 'after'), data, { flush: true });
  expect((await stat(join(volume, 'after'), { bigint: true })).ino % 2n ** 40n).toBeGreaterThan(
    2n ** 30n,
  );

  // Together they are a majority of the old cluster.
  for (const peer of [lost, alsoLost]) peer.startNode();
  for (const peer of [lost, alsoLost])
    await expect(peer.ready()).rejects.toThrow(/recovered without this host.*to join anew/);
  await expect(lost.holdfast('status')).rejects.toThrow('to join anew');

  await cluster.rejoin(lost);
  await cluster.rejoin(alsoLost);
  await cluster.untilSettled();
  expect((await left.status()).nodes.map(({ number }) => number)).toEqual([1, 1001, 1002]);
  await kill(left);
  await lost.startMount();
  expect((await readFile(join(lost.mountPath, 'v/after'))).equals(data)).toBe(true);
  expect(await linesLeft(join(lost.mountPath, 'v/w'))).toBe(lines);
});
