import type { PeerNumber, PeerState } from '@holdfast/protocol';
import type { FindAbsentData } from '@holdfast/repair';
import { Workers } from '@holdfast/runtime';
import { afterEach, expect, it, vi } from 'vitest';
import { AbsentDataWatch } from './absent-data-watch.ts';

const absent = [{ name: 'v', state: 'ready', bytes: 1 }] as const;

afterEach(() => void vi.useRealTimers());

function watching(isLeader: boolean, badCopies = (): number => 0) {
  const peer = { number: 1 as PeerNumber, state: 'up' as PeerState };
  const findAbsent = vi.fn<FindAbsentData>(async () => absent);
  const watch = new AbsentDataWatch({
    map: { current: { peers: [peer] }, onChange() {} },
    registry: { isLeader },
    badCopies,
    config: { repairIntervalMs: 1 },
    findAbsent,
    workers: new Workers(),
  });
  const lookWhile = async (state: PeerState): Promise<unknown> => {
    peer.state = state;
    await watch.look(new AbortController().signal);
    return watch.status();
  };
  return { peer, findAbsent, watch, lookWhile };
}

it('searches on any peer whose copies went bad, until all is there', async () => {
  let badCopies = 0;
  const { findAbsent, lookWhile } = watching(false, () => badCopies);
  expect(await lookWhile('out')).toEqual([]);
  badCopies = 1;
  expect(await lookWhile('up')).toEqual(absent);
  findAbsent.mockResolvedValueOnce([]);
  await lookWhile('up');
  expect(await lookWhile('up')).toEqual([]);
  badCopies = 2;
  expect(await lookWhile('up')).toEqual(absent);
});

it('searches on any peer after its start, as soon as all peers run', async () => {
  const { lookWhile } = watching(false);
  expect(await lookWhile('down')).toEqual([]);
  expect(await lookWhile('up')).toEqual(absent);
});

it('keeps telling of lost data while a peer stops and starts, until a search finds all', async () => {
  const { peer, findAbsent, watch, lookWhile } = watching(false);
  await lookWhile('up');
  expect(await lookWhile('down')).toEqual(absent);
  peer.state = 'up';
  expect(watch.status()).toEqual(absent);
  findAbsent.mockResolvedValue([]);
  await lookWhile('down');
  peer.state = 'up';
  expect(watch.status()).toEqual([]);
});

it('searches once a day while all peers run', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  const { findAbsent, lookWhile } = watching(true);
  findAbsent.mockResolvedValueOnce([]);
  await lookWhile('up');
  expect(await lookWhile('up')).toEqual([]);
  vi.advanceTimersByTime(25 * 3_600_000);
  expect(await lookWhile('up')).toEqual(absent);
});

it('searches while a peer is away until all is there, and forgets that when the peer is back', async () => {
  const { peer, findAbsent, watch, lookWhile } = watching(true);
  expect(watch.isChecked).toBe(false);
  expect(await lookWhile('down')).toEqual(absent);
  expect(watch.isChecked).toBe(true);
  findAbsent.mockResolvedValueOnce([]);
  expect(await lookWhile('out')).toEqual([]);
  await lookWhile('out');
  expect(findAbsent).toHaveBeenCalledTimes(2);
  await lookWhile('up');
  expect(await lookWhile('out')).toEqual(absent);
  peer.state = 'up';
  expect(watch.status()).toEqual([]);
});
