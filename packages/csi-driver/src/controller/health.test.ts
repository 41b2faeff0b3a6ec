import { DEFAULT_POLICY, type PeerRecord, type VolumeRecord } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { troubleOf } from './health.ts';

const VOLUME = { shard: 1, policy: DEFAULT_POLICY } as VolumeRecord;

it.each<[PeerRecord['state'][], number, string | undefined]>([
  [['up'], 1, undefined],
  [['up', 'up', 'draining', 'down'], 1, undefined],
  [['up', 'up', 'out'], 1, undefined],
  [['up', 'up', 'down'], 1, 'DEGRADED'],
  [['up', 'up', 'up'], 0, 'INACCESSIBLE'],
])(
  'with peers that are %j and the leader %i, a volume has the trouble %s',
  (states, leader, trouble) => {
    const nodes = states.map((state) => ({ name: 'h', state }));
    const status = { nodes, shards: [{ shard: 1, leader }], builds: [], leftVolumes: [] };
    expect(troubleOf(VOLUME, status)?.status).toBe(trouble);
  },
);
