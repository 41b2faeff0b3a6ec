import { HoldfastError, RECEIVING_NAME, type View, type VolumeRecord } from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import type { LookInShard } from '../leaders/shard-calls.ts';
import { RECORD } from '../testing/lossy-shard.ts';
import { LeftVolumesWatch } from './left-volumes-watch.ts';

type Seen = 'whole' | 'being filled' | 'left' | 'no answer';

function shardThatShows(seen: () => Seen) {
  return vi.fn<(shard: unknown, volume: unknown, view: View) => Promise<unknown>>(
    async (_shard, _volume, view) => {
      if (seen() === 'no answer') throw new HoldfastError('NO_QUORUM');
      if (view.view === 'read-directory') return { entries: [] };
      if (view.view === 'lookup' && seen() === 'whole') throw new HoldfastError('ENOENT');
      const isLocked = view.view === 'test-lock' && seen() === 'being filled';
      return isLocked ? { conflict: {} } : {};
    },
  );
}

function bench(world: { here: Seen; asked: Seen }, record: VolumeRecord = RECORD) {
  const look = shardThatShows(() => world.asked);
  const watch = new LeftVolumesWatch({
    registry: { view: async () => ({ volumes: [record] }) as never },
    host: { shards: () => [RECORD.shard], isLeader: () => true },
    glance: shardThatShows(() => world.here) as LookInShard,
    lookInShard: look as LookInShard,
    log: { debug: () => {} },
  });
  const search = async () => {
    await watch.search(new AbortController().signal);
    return watch.status();
  };
  return { look, search };
}

it(`tells of a volume that has ${RECEIVING_NAME} and no lock, until it is whole`, async () => {
  const world: { here: Seen; asked: Seen } = { here: 'left', asked: 'left' };
  const { search } = bench(world);
  expect(await search()).toEqual([{ volume: 'v', why: expect.stringMatching(/was killed/) }]);
  world.here = 'whole';
  expect(await search()).toEqual([]);
});

it.for(['whole', 'being filled', 'no answer'] as const)(
  'disturbs no host when a glance shows: %s',
  async (here) => {
    const { look, search } = bench({ here, asked: 'left' });
    expect(await search()).toEqual([]);
    expect(look).not.toHaveBeenCalled();
  },
);

it.for(['whole', 'being filled', 'no answer'] as const)(
  'does not trust a glance when a look shows: %s',
  async (asked) => {
    expect(await bench({ here: 'left', asked }).search()).toEqual([]);
  },
);

it.for([{ shard: 2 }, { state: 'trashed' }, { restore: { state: 'failed', source: {} } }])(
  'leaves out a volume with %j',
  async (other) => {
    const record = { ...RECORD, ...other } as VolumeRecord;
    expect(await bench({ here: 'left', asked: 'left' }, record).search()).toEqual([]);
  },
);
