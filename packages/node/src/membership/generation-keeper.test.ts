import { cp, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterMap, PeerNumber } from '@holdfast/protocol';
import { createLog } from '@holdfast/runtime/create-log';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { GenerationKeeper } from './generation-keeper.ts';

const MAP = { peers: [], shards: [{ members: [1, 2, 3] }] } as unknown as ClusterMap;

let root: string;
let nowMs: number;
const keepers = new Map<number, GenerationKeeper>();
const at = (peer: number): GenerationKeeper => keepers.get(peer) as GenerationKeeper;
const directoryOf = (peer: number): string => join(root, String(peer));

/** Starts a peer from what its disk has. */
async function start(peer: number): Promise<void> {
  await keepers.get(peer)?.close();
  await mkdir(directoryOf(peer), { recursive: true });
  const parts = { address: '', map: { current: MAP }, log: createLog('silent'), onFatal() {} };
  const own = { dataDirectory: directoryOf(peer), self: peer as PeerNumber };
  keepers.set(peer, await GenerationKeeper.open({ ...parts, ...own }));
}

const admits = (callee: number, caller: number): boolean =>
  at(callee).admits(caller as PeerNumber, at(caller).credentials());

/** What Meetings does while there is a leader. */
async function meet(caller: number, callee: number): Promise<void> {
  nowMs += 1_000;
  const stamp = at(caller).stamp(nowMs);
  expect([admits(callee, caller), admits(caller, callee)]).toEqual([true, true]);
  await at(caller).advance(callee as PeerNumber, stamp);
  admits(callee, caller);
}

/** Copies the disk of peer 3. The answer puts it back. */
async function copyThird(): Promise<() => Promise<void>> {
  await start(3);
  await cp(directoryOf(3), join(root, 'copy'), { recursive: true });
  return async () => {
    await at(3).close();
    await cp(join(root, 'copy'), directoryOf(3), { recursive: true });
    await start(3);
  };
}

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'holdfast-generations-'));
  nowMs = 0;
  for (const peer of [1, 2, 3]) await start(peer);
  for (const peer of [1, 2]) await meet(3, peer);
});
afterEach(async () => {
  for (const keeper of keepers.values()) await keeper.close();
  await rm(root, { recursive: true });
});

it('tells no generation that a crash could take back', async () => {
  const before = at(3).greeting;
  const advancing = at(3).advance(1 as PeerNumber, at(3).stamp(nowMs));
  expect(at(3).greeting).toEqual(before);
  await advancing;
  expect(at(3).greeting).not.toEqual(before);
});

it('suspects nobody of a restart, a clock that is set back, or a greeting that comes late', async () => {
  const late = at(3).greeting;
  await start(3);
  nowMs = -5_000;
  await meet(3, 1);
  at(1).hear(3 as PeerNumber, late);
  await meet(3, 1);
  expect([1, 2, 3].filter((peer) => at(peer).isBarred)).toEqual([]);
});

it('bars a peer that went back, whoever calls, and also by what a third one has heard', async () => {
  const putBack = await copyThird();
  await meet(3, 1);
  await meet(1, 2);
  await start(2);
  await putBack();
  expect(admits(2, 3)).toBe(false);
  expect(admits(3, 2)).toBe(false);
  await at(3).mustRestart;
  await start(3);
  expect([1, 2, 3].filter((peer) => at(peer).isBarred)).toEqual([3]);
});

it('stops the peer that a fork has left, even if it meets only the one that was stale', async () => {
  const putBack = await copyThird();
  await meet(3, 1);
  await putBack();
  for (let round = 0; round < 5; round++) await meet(3, 2);
  expect([admits(2, 1), admits(1, 2)]).toEqual([false, false]);
  expect(at(1).refusal?.message).toContain('peer 3 went back in time');
  expect(admits(3, 1)).toBe(false);
  expect(at(2).note.forks).toEqual([{ left: 1, wentBack: 3 }]);
  await meet(3, 2);
});

it('has a peer whose note is damaged catch up', async () => {
  await at(3).close();
  await writeFile(join(directoryOf(3), 'generations.json'), '{');
  await start(3);
  expect(admits(3, 1)).toBe(false);
  expect(at(3).note.wentBack).toMatchObject({ toldBy: 1 });
});
