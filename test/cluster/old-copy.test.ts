/** Hosts that are put back to an old copy of their data directory, with real processes and a mount. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { generationOf } from '../../packages/node/src/membership/generation.ts';
import { readGenerationNote } from '../../packages/node/src/membership/generation-note.ts';
import type { PeerNumber } from '../../packages/protocol/src/index.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';

const DATA = randomBytes(100_000);
const NAMES = Array.from({ length: 10 }, (_, at) => `f${at}`);

let cluster: LocalCluster;
let [h1, h2, h3] = [] as unknown as [LocalPeer, LocalPeer, LocalPeer];
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  [h1, h2, h3] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
  await Promise.all([cluster.untilSettled(), h1.startMount()]);
  await cluster.volume('v');
});
afterAll(() => cluster?.close());

/** Copies the data directory of h3, which then runs on. The answer kills it and puts the copy back. */
async function copyThird(): Promise<() => Promise<void>> {
  const copy = join(cluster.root, 'copy');
  await h3.killNode();
  execFileSync('cp', ['-a', '--sparse=always', h3.dataDirectory, copy]);
  h3.startNode();
  return async () => {
    await h3.killNode();
    rmSync(h3.dataDirectory, { recursive: true });
    execFileSync('mv', [copy, h3.dataDirectory]);
  };
}

/** Resolves when a peer has stored that h3 has met it from now on. */
async function untilThirdMeets(peer: LocalPeer): Promise<void> {
  const sinceMs = Date.now();
  await until(`h3 has met ${peer.name}`, async () => {
    const { generations } = await readGenerationNote(peer.dataDirectory);
    return (generationOf(generations, 3 as PeerNumber).met[peer.name.slice(1)] ?? 0) > sinceMs;
  });
}

async function writeFiles(directory: string): Promise<void> {
  const path = join(h1.mountPath, 'v', directory);
  await mkdir(path);
  for (const name of NAMES) await writeFile(join(path, name), DATA, { flush: true });
}

async function reasonOn(peer: LocalPeer, code: string, text: string): Promise<void> {
  await until(`${code} on ${peer.name}`, async () => {
    const status = await peer.status().catch(() => undefined);
    return status?.reasons.some((one) => one.code === code && one.message.includes(text)) === true;
  });
}

it('forms no majority with a stale peer that knew it later, and catches up by itself', async () => {
  const putBack = await copyThird();
  await untilThirdMeets(h2);
  await h2.killNode();
  await writeFiles('first');
  await h1.killNode();
  await putBack();

  h2.startNode();
  h3.startNode();
  await reasonOn(h3, 'peer.went-back', 'until h1 can bring it up to date');
  await reasonOn(h2, 'shard.leaderless', 'shards 0, 1, 2');
  expect((await h2.status()).shards.map(({ leader }) => leader)).toEqual([0, 0, 0]);
  expect(await h3.isReady()).toBe(false);

  h1.startNode();
  await h3.ready();
  await cluster.untilSettled();
  const path = join(h1.mountPath, 'v/first');
  expect((await readdir(path)).sort()).toEqual(NAMES);
  for (const name of NAMES) expect((await readFile(join(path, name))).equals(DATA)).toBe(true);
  // The two that were only killed are not suspected.
  const hasCaughtUp = ({ dataDirectory }: LocalPeer): boolean =>
    readdirSync(dataDirectory).includes('before-catch-up-1');
  expect(cluster.peers.map(hasCaughtUp)).toEqual([false, false, true]);
});

it('leaves the newer host its files, and says so, where nobody could know', async () => {
  await h2.killNode();
  const putBack = await copyThird();
  // These need the vote of h3, which has just caught up.
  await Promise.all([untilThirdMeets(h1), writeFiles('second')]);
  await h1.stopMount();
  await h1.killNode();
  await putBack();

  h2.startNode();
  h3.startNode();
  await Promise.all([untilThirdMeets(h2), h2.ready()]);
  h1.startNode();
  await expect(h1.ready()).rejects.toThrow('peer h1 ended');
  await until('the last words of h1', () => h1.log('node').includes('holdfast: '));
  expect(h1.log('node')).toMatch(/h3 went back in time while this host was away.*--offline/);
  await expect(h1.holdfast('status')).rejects.toThrow(/h3 went back in time.*--offline/);
  await reasonOn(h2, 'history.forked', 'that only h1 has');
  await until('h1 counts as down', async () => (await h2.status()).nodes[0]?.state === 'down');
  const { health, reasons } = await h2.status();
  expect([health, JSON.stringify(reasons)]).toEqual([
    'error',
    expect.not.stringMatching(/node replace|start h1/),
  ]);
  expect(reasons.find(({ code }) => code === 'history.forked')?.volumes).toEqual(['v']);

  const archive = join(cluster.root, 'v.tar');
  await h1.holdfast('volume', 'export', 'v', '-o', archive, '--offline', h1.dataDirectory);
  execFileSync('tar', ['-C', cluster.root, '-xf', archive]);
  for (const name of NAMES)
    expect(readFileSync(join(cluster.root, 'second', name)).equals(DATA)).toBe(true);
});

it('can be recovered from the newer host instead', { tags: 'long' }, async () => {
  await Promise.all([h2.killNode(), h3.killNode()]);
  h1.startNode();
  expect(await h1.holdfast('cluster', 'recover', '--yes')).toContain('is recovered, on h1');
  await h1.startMount();
  expect((await readdir(join(h1.mountPath, 'v/second'))).sort()).toEqual(NAMES);
});
