import { DEFAULT_POLICY, type PeerRecord, type VolumeRecord } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { conditionOf } from './health.ts';

const VOLUME = { shard: 1, policy: DEFAULT_POLICY } as VolumeRecord;

it.each<[PeerRecord['state'][], number, boolean]>([
  [['up'], 1, false],
  [['up', 'up', 'draining', 'down'], 1, false],
  [['up', 'up', 'out'], 1, false],
  [['up', 'up', 'down'], 1, true],
  [['up', 'up', 'up'], 0, true],
])(
  'with peers that are %j and the leader %i, a volume is abnormal: %s',
  (states, leader, abnormal) => {
    const nodes = states.map((state) => ({ name: 'h', state }));
    const status = { nodes, shards: [{ shard: 1, leader }], builds: [], leftVolumes: [] };
    expect(conditionOf(VOLUME, status)).toMatchObject({ abnormal });
  },
);
