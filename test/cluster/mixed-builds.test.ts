/** One rolling upgrade to a build with another feature level, with real processes. Each test goes on from the one before. */

import { readFileSync } from 'node:fs';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import type { PeerNumber } from '@holdfast/protocol';
import { FEATURE_LEVEL, SYSTEM_SHARD } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { Cluster } from '../../packages/client/src/cluster/cluster.ts';
import { type ClientIdentity, loadIdentity } from '../../packages/client/src/cluster/identity.ts';
import { commandOf, Peers, RPC, RpcClient } from '../../packages/rpc/src/index.ts';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { type LocalCluster, LocalPeer, startLocalCluster, until } from '../demo/local-cluster.ts';
import { makeNextBuild, NEXT_COMMIT, NEXT_LEVEL } from '../upgrade/next-level.ts';
import { holdfast, runProgram } from './command-line.ts';

const SEND = join(import.meta.dirname, '../upgrade/send-operations.main.ts');

let cluster: LocalCluster;
let first: LocalPeer;
let second: LocalPeer;
let third: LocalPeer;
/** A host that only mounts. */
let edge: LocalPeer;
/** Of the first host, read while this build still may. */
let identity: ClientIdentity;
let nextTree: string;
/** For LocalPeer.through: runs the next build in place of this one. */
let nextBuild: readonly string[];

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  [first, second, third] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
  identity = await loadIdentity(first.dataDirectory);
  nextTree = join(cluster.root, 'next');
  nextBuild = ['sh', '-c', 'shift; exec "$0" "$@"', makeNextBuild(nextTree)];
  edge = new LocalPeer(cluster.root, 4, { port: 0, discovery: false });
  await edge.holdfast(...joining(), '--role', 'client', '--name', edge.name);
  await Promise.all([edge.startMount(), cluster.volume('v'), cluster.untilThreeMembers()]);
});
afterAll(async () => {
  await edge?.stopMount();
  await cluster?.close();
});

const joining = (): string[] => ['join', cluster.token, '--peer', `127.0.0.1:${first.port}`];
const inVolume = (name = ''): string => join(edge.mountPath, 'v', name);
const finish = (): Promise<string> => first.holdfast('cluster', 'upgrade', '--finish');

async function restart(peer: LocalPeer, build: readonly string[]): Promise<void> {
  await peer.stopNode();
  peer.through = build;
  peer.startNode();
  await peer.ready();
}

/** What the shard says to each operation of a client of the next build. */
async function send(...operations: readonly object[]): Promise<string[]> {
  const texts = operations.map((operation) => JSON.stringify(operation));
  const args = [SEND, nextTree, first.dataDirectory, 'v', ...texts];
  const { stdout, stderr } = await runProgram(process.execPath, args);
  expect(stderr).toBe('');
  return stdout.trimEnd().split('\n');
}

/** The applied index and the digest of each volume shard on a peer. */
async function statesOf(peer: LocalPeer): Promise<string> {
  const { tls, clusterId } = identity;
  const client = new RpcClient({ address: `127.0.0.1:${peer.port}`, tls, clusterId });
  try {
    const digests = await client.call(RPC.digests, {});
    return JSON.stringify(
      Object.fromEntries(digests.map(([shard, marks]) => [shard, marks.at(-1)])),
    );
  } finally {
    client.close();
  }
}

describe('a rolling upgrade to the next feature level', () => {
  it('shows mixed builds, names who keeps the level from being raised, and lets a host go back', async () => {
    await restart(first, nextBuild);
    await writeFile(inVolume('before'), 'kept', { flush: true });
    await cluster.untilSettled();
    const shown = await second.holdfast('status');
    expect(shown).toContain('builds.mixed: ');
    expect(shown).toMatch(new RegExp(`\nh1 +\\S+ \\(${NEXT_COMMIT}\\) +-\n`));
    expect(shown).toMatch(/\nh4 +- +\S+ \(\w+\)\n/);
    await expect(finish()).rejects.toThrow(
      /peer of host 'h2'.*peer of host 'h3'.*mount of host 'h4'/,
    );

    await restart(first, []);
    expect(await first.status()).toMatchObject({
      reminders: [],
      level: { current: FEATURE_LEVEL },
    });
    expect(first.log('node')).not.toMatch(/damaged|halted/);
  });

  it('refuses what is malformed or needs the next level, and halts an older replica at what it does not know', async () => {
    await restart(first, nextBuild);
    await restart(second, nextBuild);
    // So that the newer peers lead.
    await third.stopNode();
    await expect(finish()).rejects.toThrow(/peer of host 'h3' does not answer/);
    expect(
      await send(
        { op: 'next-mkdir', name: 'early' },
        { op: 'next-mkdir', name: 7 },
        { op: 'careless-mkdir', name: 'careless' },
      ),
    ).toEqual([
      expect.stringMatching(`^BAD_REQUEST: .*needs feature level ${NEXT_LEVEL}`),
      expect.stringMatching(/^BAD_REQUEST: .*'name' must be/),
      'ok',
    ]);
    const client = await ClusterClient.connect({ dataDirectory: first.dataDirectory });
    onTestFinished(() => client.close());
    const token = {
      id: 'a',
      role: 'client',
      secretDigest: '',
      expiresAt: '',
      careless: true,
    } as const;
    const command = commandOf({ op: 'create-token', token }, 'careless', Date.now());
    const { shards, nodes } = await first.status();
    const leader = nodes.find(({ number }) => number === shards[SYSTEM_SHARD]?.leader);
    const { clusterId, tls } = client.cluster.identity;
    const peers = new Peers({ clusterId, tls, addressOf: () => leader?.grpcAddress });
    await peers
      .to(leader?.number ?? (0 as PeerNumber))
      .call(RPC.execute, { command }, { deadlineMs: 60_000 })
      .finally(() => peers.close());

    third.startNode();
    await until('two shards to halt', async () => {
      const { reasons } = await first.status();
      return reasons.some(({ message }) => /'h3' needs an upgrade.* shard 0, \d/.test(message));
    });
    await writeFile(inVolume('meanwhile'), 'kept', { flush: true });
    const { health, reasons } = await third.status();
    expect(health).not.toBe('ok');
    expect(reasons.map(({ code }) => code)).toContain('shard.halted');
    expect(await third.isReady()).toBe(false);
    expect(third.log('node')).toMatch(/"shard\.halted".*upgrade this host/);
    expect(await third.metric('holdfast_metadata_damages_total')).toBe(0);

    await restart(third, nextBuild);
    await until('equal replicas', async () => (await statesOf(third)) === (await statesOf(first)));
    expect(third.log('node')).not.toMatch(/damaged|receives-state/);
  });

  it('waits for the last mount, and then raises the level under a writer', async () => {
    await expect(finish()).rejects.toThrow(/level \d+: the mount of host 'h4' is [^;]*$/);
    await edge.stopMount();
    edge.through = nextBuild;
    await edge.startMount();
    expect((await second.status()).reminders).toMatchObject([{ code: 'level.raisable' }]);

    const written: string[] = [];
    const writeMore = async (): Promise<void> => {
      const name = `file-${written.length}`;
      await writeFile(inVolume(name), name);
      written.push(name);
    };
    while (written.length < 50) await writeMore();
    let isFinished = false;
    const finishing = finish().finally(() => {
      isFinished = true;
    });
    while (!isFinished) await writeMore();
    expect(await finishing).toBe(`the cluster is at feature level ${NEXT_LEVEL} now\n`);

    expect(await send({ op: 'next-mkdir', name: 'next' })).toEqual(['ok']);
    const names = ['before', 'careless', 'meanwhile', 'next', ...written];
    expect((await readdir(inVolume())).sort()).toEqual(names.sort());
    expect(await readFile(inVolume('before'), 'utf8')).toBe('kept');
    expect(await second.status()).toMatchObject({ reminders: [], level: { current: NEXT_LEVEL } });
  });

  it('then refuses the older build at the handshake, when it joins, and at its start', async () => {
    const older = new Cluster({ identity: identity, part: 'mount' });
    onTestFinished(() => older.close());
    await expect(older.ready()).rejects.toMatchObject({ code: 'OTHER_VERSION' });
    expect((await first.status()).reasons).toContainEqual(
      expect.objectContaining({ code: 'build.refused' }),
    );
    const late = ['--data', join(cluster.root, 'late'), ...joining(), '--address', '127.0.0.1'];
    const joined = await holdfast([...late, '--port', String(await freePorts())]);
    expect(joined.stderr).toMatch(/feature level \d+, and this build .* upgrade this host/);

    await Promise.all([third.stopNode(), edge.stopMount()]);
    const started = await holdfast(['--data', third.dataDirectory, 'node']);
    expect(started).toMatchObject({
      status: 1,
      stderr: expect.stringMatching(/upgrade this host/),
    });
    const version = join(edge.dataDirectory, 'VERSION');
    expect(readFileSync(version, 'utf8')).toBe(`${NEXT_LEVEL}\n`);
    // As on a host that was off while the level was raised.
    await writeFile(version, `${FEATURE_LEVEL}\n`);
    const mounted = await holdfast([
      '--data',
      edge.dataDirectory,
      'mount',
      edge.mountPath,
      '--foreground',
    ]);
    expect(mounted.status).not.toBe(0);
    expect(mounted.stderr).toMatch(/feature level \d+, and this build .* upgrade this host/);
  });
});

it('begins a new cluster at the highest level, in all shards', { tags: 'long' }, async () => {
  const alone = new LocalPeer(cluster.root, 5, { port: await freePorts(), discovery: false });
  alone.through = nextBuild;
  await alone.holdfast('init', '--address', '127.0.0.1', '--port', String(alone.port));
  alone.startNode();
  onTestFinished(() => alone.stopNode());
  await until('its start', () => alone.log('node').includes('"peer.started"'));
  expect((await alone.status()).level).toMatchObject({ current: NEXT_LEVEL, pendingShards: [] });
});
