import type { PeerNumber, PeerState } from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import type { FindAbsentData } from '../repair/absent-data.ts';
import { AbsentDataWatch } from './absent-data-watch.ts';

it('searches while a peer is out until all is there, and forgets that when the peer is back', async () => {
  const absent = [{ name: 'v', state: 'ready', bytes: 1 }] as const;
  const peer = { number: 1 as PeerNumber, state: 'up' as PeerState };
  const findAbsent = vi.fn<FindAbsentData>(async () => absent);
  const watch = new AbsentDataWatch({
    map: { current: { peers: [peer] } },
    registry: { isLeader: true },
    config: { repairIntervalMs: 1 },
    findAbsent,
    log: { debug() {} },
  });
  const lookWhile = async (state: PeerState): Promise<unknown> => {
    peer.state = state;
    await watch.look(new AbortController().signal);
    return watch.status();
  };
  expect(await lookWhile('down')).toEqual([]);
  expect(await lookWhile('out')).toEqual(absent);
  findAbsent.mockResolvedValueOnce([]);
  expect(await lookWhile('out')).toEqual([]);
  await lookWhile('out');
  expect(findAbsent).toHaveBeenCalledTimes(2);
  await lookWhile('up');
  expect(await lookWhile('out')).toEqual(absent);
  peer.state = 'up';
  expect(watch.status()).toEqual([]);
});
