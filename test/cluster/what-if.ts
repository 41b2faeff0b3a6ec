/** Compares what `holdfast what-if` says with what programs see when those peers are killed. */
import { randomBytes } from 'node:crypto';
import { readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Forecast, VolumeFate } from '../../packages/control/src/health/what-if.ts';
import { type LocalCluster, type LocalPeer, until } from '../demo/local-cluster.ts';

/** Too large for the metadata, and for a chunk that is shared with other files. */
const CONTENT = randomBytes(300_000);
/** Milliseconds after which a program is told that its call has failed. */
const WAIT_MS = 5_000;

/** Writes files that each lie in a partition of their own, and waits until they have all their copies. */
export async function fill(
  cluster: LocalCluster,
  volumes: readonly string[],
  files: number,
): Promise<void> {
  // The writer's host gets a copy of all, so it must not be the one that survives.
  const writer = cluster.peer(cluster.peers.length - 1);
  await writer.startMount();
  for (const volume of volumes)
    for (let file = 0; file < files; file++)
      await writeFile(join(writer.mountPath, volume, `${file}`), CONTENT, { flush: true });
  await writer.stopMount();
  await cluster.untilSettled();
}

/** What `holdfast what-if` answers. */
export async function forecast(peer: LocalPeer, ...options: readonly string[]): Promise<Forecast> {
  return JSON.parse(await peer.holdfast('--json', 'what-if', ...options)) as Forecast;
}

/** The fate of each volume, by its name. */
export function fatesOf({ volumes }: Forecast): Record<string, VolumeFate['fate']> {
  return Object.fromEntries(volumes.map(({ name, fate }) => [name, fate]));
}

/** Kills the peers of a forecast, and expects a new mount on the first peer to see what it says. */
export async function killAndCompare(
  cluster: LocalCluster,
  said: Forecast,
  files: number,
): Promise<void> {
  const survivor = cluster.peer(0);
  process.env['HOLDFAST_OPERATION_WAIT_MS'] = String(WAIT_MS);
  await survivor.startMount().finally(() => delete process.env['HOLDFAST_OPERATION_WAIT_MS']);
  const killed = cluster.peers.filter(({ name }) => said.without.includes(name));
  await Promise.all(killed.map((peer) => peer.killNode()));
  await until('the cluster has noticed', async () => {
    const { nodes, shards } = await survivor.status();
    const away = nodes.filter(({ name }) => said.without.includes(name));
    const hasLeader = ({ leader }: (typeof shards)[number]): boolean =>
      leader !== 0 && !away.some(({ number }) => number === leader);
    return (
      away.every(({ state }) => state !== 'up') &&
      shards.every((shard) => hasLeader(shard) !== said.stoppedShards.includes(shard.shard))
    );
  });
  const seen = await Promise.all(
    said.volumes.map(async ({ name }) => [name, await use(join(survivor.mountPath, name), files)]),
  );
  const expected = said.volumes.map(({ name, fate, canWrite }) => [
    name,
    {
      answers: fate !== 'stands-still',
      readsAll: fate !== 'stands-still' && fate !== 'unreadable-data',
      canWrite,
    },
  ]);
  expect(Object.fromEntries(seen)).toEqual(Object.fromEntries(expected));
  expect(fatesOf(await forecast(survivor)), 'in the present state').toEqual(fatesOf(said));
}

async function use(volume: string, files: number): Promise<Record<string, boolean>> {
  const succeeds = (work: Promise<unknown>): Promise<boolean> =>
    work.then(
      () => true,
      () => false,
    );
  if (!(await succeeds(stat(join(volume, '0')))))
    return { answers: false, readsAll: false, canWrite: false };
  const readAll = async (): Promise<void> => {
    for (let file = 0; file < files; file++) await readFile(join(volume, `${file}`));
  };
  const readsAll = await succeeds(readAll());
  const canWrite = await succeeds(writeFile(join(volume, 'new'), CONTENT, { flush: true }));
  return { answers: true, readsAll, canWrite };
}
