import type { Entry } from '@holdfast/raft';
import { expect, it } from 'vitest';
import { GroupLog } from './group-log.ts';
import { LogCompaction } from './log-compaction.ts';
import type { StateMachine } from './shard-host.ts';

const LAST = 2 ** 18 + 10;

it.each([
  ['keeps 262,144 entries for a follower', 10, 10],
  ['keeps only the tail for one that needs more', 9, LAST - 5],
])('%s', async (_, needed, cutAt) => {
  const data = new Uint8Array(0);
  const log = new GroupLog(1, () => expect.unreachable());
  const entry = (index: number): Entry => ({ index, term: 1, kind: 'normal', data });
  log.append(Array.from({ length: LAST }, (_entry, at) => entry(at + 1)));
  const cut = Promise.withResolvers<number>();
  new LogCompaction({
    log,
    machine: { flushed: async () => LAST } as StateMachine,
    limits: { everyEntries: 1, everyBytes: 1, tailEntries: 5, tailBytes: 1, silentMs: 0 },
    appliedInGroup: () => LAST,
    neededAbove: () => needed,
    cut: cut.resolve,
    onError: cut.reject,
  }).applied(LAST, []);
  expect(await cut.promise).toBe(cutAt);
});
