import type { PeerNumber, ShardId } from '@holdfast/protocol';
import { createLog } from '@holdfast/runtime/create-log';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { StateGuard } from './state-guard.ts';

it.each([
  ['a member', [1, 2, 3], [1, 2, 3], true, [1]],
  ['the only voter, while others join', [1, 2, 3], [1], false, [1]],
  ['the only voter, while it is drained', [2, 3, 4], [1], false, []],
  ['a former member', [2, 3, 4], [1, 2, 3], true, []],
])('knows what a lost state means for %s', (_who, members, voters, isElsewhere, fetching) => {
  const guard = new StateGuard({
    self: 1 as PeerNumber,
    raft: { status: () => ({ membership: { voters } }) as never, stateless: () => [1 as ShardId] },
    map: () => ({ peers: [], shards: [{ shard: 1, members }] }) as never,
    metrics: new Registry(),
    log: createLog('silent'),
  });
  expect([guard.isElsewhere(), guard.condition()]).toEqual([isElsewhere, { fetching }]);
});
