import type { ShardId } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { blockedVolumes } from './volume-reasons.ts';

const BLOCKED = { shard: 2 as ShardId, host: 'h3', seconds: 40 };

it.each([
  [
    { volume: 'v', owner: 'client/5c' },
    /^volume 'v' .*'h3' for 40 s.*heartbeats/,
    /certificates\/5c /,
  ],
  [{ volume: 'v', owner: 'node/3' }, /heartbeats/, /remove peer 3 /],
  [{ owner: 'node/3', failure: 'no peer' }, /^volumes of shard 2 .*: no peer$/, /^start /],
])('says why a volume is blocked, and what frees it: %j', (why, message, fix) => {
  expect(blockedVolumes([{ ...BLOCKED, ...why }])).toEqual([
    {
      code: 'volume.blocked',
      message: expect.stringMatching(message),
      subject: 'volume' in why ? { kind: 'volume', name: 'v' } : { kind: 'shard', name: '2' },
      fix: expect.stringMatching(fix),
    },
  ]);
});
