import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { shardLogs } from '@holdfast/consensus';
import { encode, LIMITS, SYSTEM_SHARD } from '@holdfast/protocol';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { expect, it, onTestFinished } from 'vitest';
import { loadConfig } from './config.ts';
import { bindOf } from './core.ts';
import { startPeer } from './daemon.ts';
import { eventually, LOOPBACK, TestCluster } from './testing/peers.ts';

/** Starts n1. What it logs as a warning is added to the answer. */
async function startWatched(cluster: TestCluster): Promise<readonly { event: string }[]> {
  const warnings: { event: string }[] = [];
  const warn = (fields: { event: string }): void => void warnings.push(fields);
  const log = { debug: () => {}, info: () => {}, warn, error: () => {} };
  const flags = { data: cluster.data('n1'), bind: LOOPBACK, discovery: false };
  cluster.running.set('n1', await startPeer(loadConfig({ flags }), { log }));
  return warnings;
}

it('says at its start that it dropped the end of its Raft log', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  await cluster.stop('n1');
  const data = cluster.data('n1');
  const path = join(data, 'raft/wal/0000000000000001.wal');
  const bytes = await readFile(path);
  await writeFile(path, bytes.fill(7, bytes.length - 512));

  const warnings = await startWatched(cluster);

  expect(warnings).toContainEqual({ event: 'log.torn', bytes: expect.any(Number) });
});

it('says who has sent it a Raft message that cannot be true, and why', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  await cluster.stop('n1');
  const warnings = await startWatched(cluster);
  await cluster.join('n2');
  const { core, peer: from } = await cluster.start('n2');
  const to = cluster.peer('n1').peer;
  await eventually('n2 knows n1', () => core.book.of(to, 'grpcAddress') !== undefined);

  const message = { kind: 'voteReply', from, to, term: 99, granted: true } as const;
  core.transport.send({ group: SYSTEM_SHARD, message });

  await eventually('a warning', () => warnings.some(({ event }) => event === 'raft.refused'));
  const reason = 'raft message voteReply: it answers what was never asked';
  expect(warnings).toContainEqual({ event: 'raft.refused', shard: SYSTEM_SHARD, from, reason });
});

it('stays where it was moved to, but not where it could not listen', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  await cluster.stop('n1');
  const moved = { address: '127.0.0.2', port: await freePorts() };
  await cluster.start('n1', moved);
  await cluster.stop('n1');
  const failing = cluster.start('n1', { address: '127.0.0.3', bind: '203.0.113.22' });
  await expect(failing).rejects.toThrow('cannot listen');

  expect((await cluster.start('n1')).core.settings).toMatchObject(moved);
});

it.each([
  ['10.0.0.1', undefined, '0.0.0.0'],
  ['host1', undefined, '0.0.0.0'],
  ['fd00::1', undefined, '::'],
  ['fd00::1', 'fd00::1', 'fd00::1'],
])('with the address %s and --bind %s, listens on %s', (address, bind, expected) => {
  const settings = { address, port: 7400, zone: 'z', weight: 1 };
  expect(bindOf({ config: loadConfig({ flags: { bind } }), settings })).toBe(expected);
});

it('frees at its start what an earlier build has left in the intent logs of sessions that are not open', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  const before = cluster.peer('n1').core.wal;
  const data = encode([1, 'a'.repeat(16), 1, new Uint8Array(), 'node/1']);
  const entries = [{ index: 1, term: 1, kind: 'normal', data } as const];
  await before.create(2 ** 16, { voters: [], votersOutgoing: [], learners: [], learnersNext: [] });
  await before.append({ group: 2 ** 16, entries, mustSync: true });
  await cluster.stop('n1');

  const { wal } = (await cluster.start('n1')).core;

  await eventually('only logs of shards', () => wal.groups.size === shardLogs(wal).length);
});

it('keeps a change that is larger than an entry may be out of the log of the registry', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  const name = 'x'.repeat(LIMITS.entryBytesMax);
  const change = { op: 'note-database', name, database: 'MySQL' } as const;
  await expect(cluster.peer('n1').core.registry.execute(change)).rejects.toThrow(
    /at most \d+ bytes/,
  );
});
