import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { expect, it, onTestFinished, vi } from 'vitest';
import { loadConfig } from './config.ts';
import { bindOf } from './core.ts';
import { startPeer } from './daemon.ts';
import { LOOPBACK, TestCluster } from './testing/peers.ts';

it('says at its start that it dropped the end of its Raft log', async () => {
  const cluster = await TestCluster.begin();
  onTestFinished(() => cluster.close());
  await cluster.stop('n1');
  const data = cluster.data('n1');
  const path = join(data, 'raft/wal/0000000000000001.wal');
  const bytes = await readFile(path);
  await writeFile(path, bytes.fill(7, bytes.length - 512));

  const log = {
    debug: () => {},
    info: () => {},
    warn: vi.fn<(fields: unknown) => void>(),
    error: () => {},
  };
  const config = loadConfig({ flags: { data, bind: LOOPBACK, discovery: false } });
  cluster.running.set('n1', await startPeer(config, { log }));

  expect(log.warn).toHaveBeenCalledWith({ event: 'log.torn', bytes: expect.any(Number) });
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
