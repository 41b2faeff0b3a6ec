import {
  HoldfastError,
  RECEIVING_NAME,
  ROOT_INODE,
  ROOT_VOLUME,
  type SessionId,
  type View,
  type VolumeRecord,
} from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import { describe, expect, it, vi } from 'vitest';
import { LossyShard, RECORD } from '../testing/lossy-shard.ts';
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

function watchOf(queryStale: QueryShard, queryShard: QueryShard, record: VolumeRecord) {
  return new LeftVolumesWatch({
    registry: {
      view: async () => ({ volumes: [record] }) as never,
      applied: () => ({ volumes: [{ record }] }) as never,
    },
    raft: { shards: () => [RECORD.shard], isLeader: () => true },
    queryStale,
    queryShard,
    workers: new Workers(),
  });
}

function bench(world: { here: Seen; asked: Seen }, record: VolumeRecord = RECORD) {
  const look = shardThatShows(() => world.asked);
  const queryStale = shardThatShows(() => world.here);
  const watch = watchOf(queryStale as QueryShard, look as QueryShard, record);
  const failed = vi.fn<(error: unknown) => void>();
  const search = async () => {
    await watch.search(new AbortController().signal, failed);
    return watch.status();
  };
  return { look, search, watch, failed };
}

it(`tells of a volume that has ${RECEIVING_NAME} and no lock, until it is whole`, async () => {
  const world: { here: Seen; asked: Seen } = { here: 'left', asked: 'left' };
  const { search } = bench(world);
  expect(await search()).toEqual([{ volume: 'v', why: expect.stringMatching(/was killed/) }]);
  world.here = 'whole';
  expect(await search()).toEqual([]);
});

it.for(['whole', 'being filled', 'no answer'] as const)(
  'disturbs no host when a stale read shows: %s',
  async (here) => {
    const { look, search } = bench({ here, asked: 'left' });
    expect(await search()).toEqual([]);
    expect(look).not.toHaveBeenCalled();
  },
);

it.for(['whole', 'being filled', 'no answer'] as const)(
  'does not trust a stale read when a look shows: %s',
  async (asked) => {
    expect(await bench({ here: 'left', asked }).search()).toEqual([]);
  },
);

it('passes on why a volume could not be checked', async () => {
  const { search, failed } = bench({ here: 'no answer', asked: 'left' });
  await search();
  expect(failed).toHaveBeenCalledExactlyOnceWith(expect.objectContaining({ code: 'NO_QUORUM' }));
});

it.for([{ shard: 2 }, { state: 'trashed' }, { restore: { state: 'failed', source: {} } }])(
  'leaves out a volume with %j',
  async (other) => {
    const record = { ...RECORD, ...other } as VolumeRecord;
    expect(await bench({ here: 'left', asked: 'left' }, record).search()).toEqual([]);
  },
);

describe('before the next search, a volume is no longer told of', () => {
  it.for(['whole', 'being filled'] as const)('when it is %s', async (now) => {
    const world: { here: Seen; asked: Seen } = { here: 'left', asked: 'left' };
    const { search, watch } = bench(world);
    expect(await search()).toHaveLength(1);
    world.here = now;
    expect(await watch.status()).toEqual([]);
  });

  const TRASH = { op: 'trash-volume', force: true, revision: 1 } as const;
  // Another volume may have its name then, and the advice is to remove that.
  it.for([
    ['is in the trash', [TRASH]],
    ['is back under another name', [TRASH, { op: 'untrash-volume', name: 'w', revision: 2 }]],
    ['is deleted', [{ op: 'destroy-volume', force: true, revision: 1 }]],
  ] as const)('when it %s', async ([, operations]) => {
    const shard = new LossyShard();
    const owner = { uid: 0, gid: 0, mode: 0o700, rdev: 0, target: '', exclusive: true };
    const by = { session: '00000000000000aa' as SessionId };
    shard.do({ op: 'open-session', host: 'h' }, 1n, { ...by, volume: ROOT_VOLUME });
    const mark = { parent: ROOT_INODE, name: RECEIVING_NAME, kind: 'directory' } as const;
    shard.do({ op: 'create', ...mark, ...owner }, 1n, { ...by, sequence: 2 });
    const watch = watchOf(shard.look, shard.look, RECORD);
    await watch.search(new AbortController().signal, () => {});
    expect(await watch.status()).toHaveLength(1);
    for (const operation of operations) shard.do(operation);
    expect(await watch.status()).toEqual([]);
  });
});
