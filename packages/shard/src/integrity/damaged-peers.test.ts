/** Three peers of which one has damaged metadata. */
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { PeerNumber } from '@holdfast/protocol';
import { afterEach, describe, expect, it } from 'vitest';
import { SHARD, start, stop, type VolumePeers, VolumeSession } from '../testing/volume-peers.ts';

afterEach(stop);

describe('a peer with damaged metadata', () => {
  it('fetches the state anew that was damaged while a peer was down, and leads with it', async () => {
    const on = await start(3, { everyEntries: 40 });
    const session = await new VolumeSession(on, 'a').open();
    const names = await createMany(session);
    const leader = await on.cluster.leader(SHARD);
    const damaged = [1, 2, 3].find((peer) => peer !== leader.number)!;
    await on.cluster.kill(damaged);
    expect(await flipBits(on.cluster.directoryOf(damaged), '')).toBeGreaterThan(0);
    // LevelDB passes over what it cannot read: the state ends before the log begins.
    const { driver } = await on.cluster.startPeer(damaged, 'join');
    expect(driver.stateless()).toEqual([SHARD]);
    await lead(on, damaged);
    expect((await session.names()).sort()).toEqual(names);
  });

  it('hands leadership over when its state is found damaged, and gets another one', async () => {
    const on = await start(3, { everyEntries: 40 });
    const session = await new VolumeSession(on, 'a').open();
    const names = await createMany(session);
    const damaged = (await on.cluster.leader(SHARD)).number;
    // Opening again moves the log of LevelDB into a table, which is read from the disk.
    await on.cluster.kill(damaged);
    await on.cluster.startPeer(damaged, 'join');
    await lead(on, damaged);
    expect(await flipBits(on.cluster.directoryOf(damaged), '.ldb')).toBeGreaterThan(0);
    for (const inspect of on.shards.get(damaged)!.inspections()) await inspect(async () => {});
    expect(on.damages).toHaveLength(1);
    const { driver } = on.cluster.peers.get(damaged)!;
    expect(driver.stateless()).toEqual([SHARD]);
    expect((await on.cluster.leader(SHARD)).number).not.toBe(damaged);
    expect((await session.names()).sort()).toEqual(names);
    await lead(on, damaged);
    expect((await session.names()).sort()).toEqual(names);
  });
});

it('a peer that alone has the metadata ends when it finds damage, and starts with the second copy', async () => {
  const failures: unknown[] = [];
  const only = { isOnlyCopy: () => true, onFatal: (error: unknown) => failures.push(error) };
  const on = await start(1, { everyEntries: 40, ...only });
  const session = await new VolumeSession(on, 'a').open();
  const names = await createMany(session);
  // Opening again moves the log of LevelDB into a table, which is read from the disk.
  await on.cluster.kill(1);
  await on.cluster.startPeer(1, 'join');
  expect((await session.names()).sort()).toEqual(names);
  expect(await flipBits(on.cluster.directoryOf(1), '.ldb')).toBeGreaterThan(0);
  for (const inspect of on.shards.get(1 as PeerNumber)!.inspections())
    await inspect(async () => {});
  await on.cluster.until(() => (failures.length > 0 ? true : undefined));
  expect(failures).toEqual([expect.objectContaining({ code: 'CORRUPT' })]);
  await on.cluster.kill(1);
  await on.cluster.startPeer(1, 'join');
  expect((await session.names()).sort()).toEqual(names);
});

async function createMany(session: VolumeSession): Promise<string[]> {
  const names = Array.from({ length: 120 }, (_, i) => `file ${i}`);
  for (const name of names) await session.create(name);
  return names.sort();
}

/** Flips a bit in every 1,000 bytes of the files of a store whose names end so; answers in how many files. */
async function flipBits(directory: string, end: string): Promise<number> {
  const store = join(directory, 'volumes');
  const names = (await readdir(store)).filter((name) => name.endsWith(end));
  let count = 0;
  for (const name of names) {
    const bytes = await readFile(join(store, name));
    for (let at = 500; at < bytes.length; at += 1000) bytes[at]! ^= 4;
    await writeFile(join(store, name), bytes);
    if (bytes.length > 500) count += 1;
  }
  return count;
}

/** Waits until a peer has a state, and makes it the leader. */
async function lead(on: VolumePeers, peer: number): Promise<void> {
  await on.cluster.until(async () => {
    const leader = await on.cluster.leader(SHARD);
    if (leader.number === peer) return true;
    await leader.driver.transfer(SHARD, peer as PeerNumber).catch(() => {});
    return undefined;
  });
}
