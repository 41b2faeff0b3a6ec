import type { DelegatedVolume } from '@holdfast/metadata';
import {
  type InodeNumber,
  LIMITS,
  type Operation,
  ROOT_INODE,
  type SessionId,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { WriteDelegation } from './write-delegation.ts';

let hold: WriteDelegation;
let granted: boolean;
let answerMs: number;
let isCached: boolean;
let outage: Error | undefined;
let asked: Operation[];
let directories: InodeNumber[] | undefined;
beforeEach(() => {
  granted = true;
  answerMs = 0;
  isCached = true;
  outage = undefined;
  asked = [];
  directories = undefined;
  vi.useFakeTimers({ toFake: ['performance'] });
  hold = new WriteDelegation({
    address: { shard: 1 as ShardId, volume: 1 as VolumeNumber },
    isCached: () => isCached,
    session: {
      execute: async (_, operation) => {
        if (outage !== undefined) throw outage;
        asked.push(operation);
        vi.advanceTimersByTime(answerMs);
        return { delegation: { granted, ...(directories && { directories }) } };
      },
      view: () => Promise.reject(new Error('nothing is looked at')),
      idWith: () => 's' as SessionId,
      internalContext: () => ({ uid: 0, gid: 0, pid: 0, requestId: 0 }),
      leaseLapses: () => 0,
    },
  });
});
afterEach(() => {
  vi.useRealTimers();
});

/** Milliseconds until the volume is asked for again, after it was held for so long. */
async function pauseAfter(heldMs: number, meanwhile = (): void => {}): Promise<number> {
  await hold.acquire({ around: 2 as InodeNumber });
  vi.advanceTimersByTime(heldMs);
  meanwhile();
  hold.end();
  const endedAtMs = performance.now();
  while (!hold.isDue) vi.advanceTimersByTime(50);
  return performance.now() - endedAtMs;
}

it('asks again soon, however often another host reads after a while', async () => {
  for (let look = 0; look < 5; look++) expect(await pauseAfter(1_000)).toBe(250);
});

it('asks again soon after a long delegation, although one more directory was just granted', async () => {
  directories = [2 as InodeNumber];
  await hold.acquire({ around: 2 as InodeNumber });
  vi.advanceTimersByTime(1_000);
  directories = [2, 3] as InodeNumber[];
  expect(await pauseAfter(10)).toBe(250);
});

it.each([
  { wanted: 2, which: 'busy', pauseMs: 20 },
  { wanted: 3, which: 'unused', pauseMs: 250 },
])('waits $pauseMs ms when the $which one of two directories is wanted', async (row) => {
  const [busy, unused] = [2 as InodeNumber, 3 as InodeNumber];
  directories = [busy];
  await hold.acquire({ around: busy });
  for (let change = 0; change < 16; change++)
    hold.served({ op: 'set-attributes', ino: busy, mode: 0o700 });
  directories = [busy, unused];
  await hold.acquire({ around: unused });
  vi.advanceTimersByTime(100);
  hold.wanted(row.wanted as InodeNumber);
  const wantedAtMs = performance.now();
  while (!hold.isDue) vi.advanceTimersByTime(10);
  expect(performance.now() - wantedAtMs).toBe(row.pauseMs);
});

it('leaves another host that has read more time when the shard is slow', async () => {
  const pauses = [];
  for (answerMs of [0, 100, 5_000]) {
    await hold.acquire(undefined);
    vi.advanceTimersByTime(1_000);
    hold.end();
    await hold.share();
    const sharedAtMs = performance.now();
    while (!hold.isDue) vi.advanceTimersByTime(50);
    pauses.push(performance.now() - sharedAtMs);
  }
  expect(pauses).toEqual([250, 800, 8_000]);
});

it('asks again soon after a first refusal, and seldom after further ones', async () => {
  granted = false;
  const pauses = [];
  for (let refusal = 0; refusal < 6; refusal++) pauses.push(await pauseAfter(0));
  expect(pauses).toEqual([150, 300, 600, 1_200, 2_000, 2_000]);
});

it('asks ever later while it loses the volume at once, and soon again when that is over', async () => {
  const pauses = [];
  for (let look = 0; look < 6; look++) pauses.push(await pauseAfter(10));
  expect(pauses).toEqual([600, 1_300, 2_300, 4_300, 7_300, 7_300]);
  expect(await pauseAfter(1_000)).toBe(250);
});

it.each([1, 2, 3, 4, 5])(
  'gets back to short pauses beside a host that looks once a second, after %i long ones',
  async (losses) => {
    let pauseMs = 0;
    for (let loss = 0; loss < losses; loss++) pauseMs = await pauseAfter(10);
    for (let look = 0; look < 2; look++)
      pauseMs = await pauseAfter((1_000 - (pauseMs % 1_000)) % 1_000);
    expect(pauseMs).toBe(250);
  },
);

it('asks again soon after many changes in a short time, unless another host wanted it', async () => {
  const change = (): void => {
    for (let i = 0; i < 16; i++) hold.served({ op: 'unlink', parent: ROOT_INODE, name: 'a' });
  };
  const changeAndLose = (): void => {
    change();
    hold.wanted(ROOT_INODE);
  };
  const pauses = [];
  for (const meanwhile of [changeAndLose, changeAndLose, change, undefined])
    pauses.push(await pauseAfter(10, meanwhile));
  expect(pauses).toEqual([600, 1_300, 250, 600]);
});

it.each([
  { changes: 16, heldMs: 100, grantMs: 0, pauseMs: 50 },
  { changes: 16, heldMs: 100, grantMs: 50, pauseMs: 200 },
  { changes: 16, heldMs: 99, grantMs: 50, pauseMs: 600 },
  { changes: 15, heldMs: 100, grantMs: 0, pauseMs: 600 },
])('asks again between two looks only after a hold that has paid: %o', async (one) => {
  answerMs = one.grantMs;
  const changeAndLose = (): void => {
    for (let i = 0; i < one.changes; i++)
      hold.served({ op: 'unlink', parent: ROOT_INODE, name: 'a' });
    hold.lookedAt();
  };
  expect(await pauseAfter(one.heldMs, changeAndLose)).toBe(one.pauseMs);
});

it('asks at once for a directory beside those of others when it first hears of them, and then with backoff', async () => {
  const [own, theirs] = [2, 3] as [InodeNumber, InodeNumber];
  await hold.acquire(undefined);
  hold.end();
  isCached = false;
  hold.othersAt([]);
  expect(hold.isDue).toBe(false);
  hold.othersAt([theirs]);
  expect(hold.isDue).toBe(true);
  granted = false;
  await hold.acquire({ around: own });
  expect(asked.at(-1)).toMatchObject({ around: own, shared: [theirs] });
  hold.othersAt([theirs]);
  expect(hold.isDue).toBe(false);
});

it('asks for the directory of a second task at once, but not again and again for one that others want', async () => {
  const [first, second] = [2, 3] as [InodeNumber, InodeNumber];
  directories = [first];
  await hold.acquire({ around: first });
  expect(hold.isDue).toBe(true);
  const pauses = [];
  for (let turn = 0; turn < 3; turn++) {
    directories = [first, second];
    await hold.acquire({ around: second });
    hold.wanted(ROOT_INODE);
    expect(hold.isDue).toBe(true);
    hold.wanted(second);
    await hold.returnDelegation([second]);
    const endedAtMs = performance.now();
    while (!hold.isDue) vi.advanceTimersByTime(50);
    pauses.push(performance.now() - endedAtMs);
  }
  expect(pauses).toEqual([250, 2_000, 2_000]);
});

it('asks for a part beside a host that keeps reading, and for all beside one that reads now and then', async () => {
  for (const heldMs of [1_000, 10, 1_000, 10, 10]) await pauseAfter(heldMs, () => hold.lookedAt());
  expect(asked.filter((one) => 'around' in one)).toEqual([]);
  await pauseAfter(10);
  expect(asked.at(-1)).toMatchObject({ around: 2, shared: [ROOT_INODE] });
});

/** Acquires the directories 2, 3 and so on, so many more than are granted on trial. */
async function acquireBeyondTrial(more: number): Promise<void> {
  const length = LIMITS.delegatedOnTrialMax + more;
  directories = Array.from({ length }, (_, index) => (2 + index) as InodeNumber);
  await hold.acquire({ around: 2 as InodeNumber });
  // There is no shard to ask for their records.
  vi.spyOn(hold.known as DelegatedVolume, 'directoryWith').mockImplementation((ino) => ino);
}

it.each([
  { more: -2, isBusy: true, idleMs: 10_001, surplus: [] },
  { more: -1, isBusy: true, idleMs: 10_001, surplus: [] },
  { more: 0, isBusy: true, idleMs: 1_999, surplus: [] },
  { more: 0, isBusy: true, idleMs: 2_001, surplus: [2] },
  { more: 2, isBusy: false, idleMs: 9_999, surplus: [] },
  { more: 2, isBusy: false, idleMs: 10_001, surplus: [2, 3, 4] },
])('gives up idle directories until one more fits on trial: %o', async (row) => {
  await acquireBeyondTrial(row.more);
  vi.advanceTimersByTime(row.idleMs);
  expect(hold.surplus(row)).toEqual(row.surplus);
});

it('gives its surplus back in one command, and keeps what was changed', async () => {
  await acquireBeyondTrial(1);
  vi.advanceTimersByTime(2_001);
  await acquireBeyondTrial(2);
  hold.served({ op: 'unlink', parent: 3 as InodeNumber, name: 'a' });
  await hold.returnDelegation(hold.surplus({ isBusy: true }));
  expect(asked.at(-1)).toEqual({ op: 'return-delegation', directory: 2, also: [4, 5] });
  expect(hold.surplus({ isBusy: true })).toEqual([]);
  expect(hold.isInUse(3 as InodeNumber)).toBe(true);
});

it('counts on no directory when giving some back fails', async () => {
  await acquireBeyondTrial(0);
  outage = new Error('no leader');
  await expect(hold.returnDelegation([2 as InodeNumber])).rejects.toBe(outage);
  expect(hold.known).toBeUndefined();
});

it('keeps a directory while programs read it', async () => {
  await acquireBeyondTrial(1);
  vi.advanceTimersByTime(2_001);
  hold.seen({ view: 'attributes', ino: 2 as InodeNumber });
  expect(hold.surplus({ isBusy: true })).toEqual([3, 4]);
  vi.advanceTimersByTime(2_001);
  expect(hold.surplus({ isBusy: true })).toEqual([2, 3]);
});
