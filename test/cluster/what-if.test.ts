// @module-tag long
import { afterEach, describe, expect, it, vi } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { fatesOf, fill, forecast, killAndCompare } from './what-if.ts';

/** So many that a tenth of the partitions has one of them, but for once in 100,000 runs. */
const FILES = 110;

let cluster: LocalCluster;
afterEach(async () => {
  vi.unstubAllEnvs();
  await cluster?.close();
});

/** A peer in each of these zones, and full volumes with these `replicas` and `min-replicas`. */
async function begin(zones: string, volumes: Record<string, readonly [number, number]>) {
  cluster = await startLocalCluster({ peers: 0, mounts: false });
  for (const zone of zones) {
    vi.stubEnv('HOLDFAST_ZONE', zone);
    await cluster.addPeer();
  }
  vi.unstubAllEnvs();
  for (const [name, [replicas, least]] of Object.entries(volumes))
    await cluster.volume(name, 0, '--replicas', `${replicas}`, '--min-replicas', `${least}`);
  await cluster.untilSettled();
  await fill(cluster, Object.keys(volumes), FILES);
}

describe('what if', () => {
  it('a zone of five peers died: they heal as far as it says', async () => {
    await begin('aabbc', { usual: [3, 2], pair: [2, 2], wide: [5, 4] });
    const said = await forecast(cluster.peer(0), '--without', 'b');
    expect(said.without).toEqual(['h3', 'h4']);
    expect(said.volumes).toMatchObject([
      { name: 'wide', fate: 'stops-writing', copiesLeft: 3, heals: false },
      { name: 'pair', fate: 'fewer-copies', copiesLeft: 1, heals: true },
      { name: 'usual', fate: 'fewer-copies', copiesLeft: 2, heals: true },
    ]);
    expect(said.healing.message).toMatch(/heals except for 1 volume: after 10 min/);
    await killAndCompare(cluster, said, FILES);

    await cluster.stop();
    for (const index of [0, 1, 4]) cluster.peer(index).startNode({ HOLDFAST_OUT_AFTER: '1s' });
    await cluster.peer(0).ready();
    await until('the copies are made again', async () => {
      const { nodes, partitions } = await cluster.peer(0).status();
      return nodes.filter(({ state }) => state === 'out').length === 2 && partitions.moving === 0;
    });
    const healed = await forecast(cluster.peer(0));
    expect(fatesOf(healed)).toEqual({ usual: 'safe', pair: 'safe', wide: 'stops-writing' });
  });

  it('two of five peers died, each in a zone of its own', async () => {
    await begin('abcde', { usual: [3, 2], pair: [2, 2] });
    const said = await forecast(cluster.peer(0), '--without', 'h4,h5');
    expect(fatesOf(said)).toEqual({ usual: 'fewer-copies', pair: 'unreadable-data' });
    await killAndCompare(cluster, said, FILES);
  });

  it('two of three peers died', async () => {
    await begin('abc', { usual: [3, 2] });
    const said = await forecast(cluster.peer(0), '--without', 'h2', 'h3');
    expect(fatesOf(said)).toEqual({ usual: 'stands-still' });
    await killAndCompare(cluster, said, FILES);
  });

  it('a drained peer died', async () => {
    await begin('abcd', { single: [1, 1] });
    const ask = () => forecast(cluster.peer(0), '--without', 'h2');
    expect(fatesOf(await ask())).toEqual({ single: 'unreadable-data' });
    await cluster.peer(0).holdfast('node', 'drain', 'h2');
    await until('no mount needs it', async () => fatesOf(await ask())['single'] === 'safe');
    await killAndCompare(cluster, await ask(), FILES);
  });
});
