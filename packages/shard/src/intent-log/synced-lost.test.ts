import { appendTo } from '@holdfast/intent-log/testing/writers';
import {
  encode,
  type InodeNumber,
  type PeerNumber,
  ROOT_INODE,
  ROOT_VOLUME,
} from '@holdfast/protocol';
import { afterEach, expect, it, vi } from 'vitest';
import { SHARD, start, stop, VOLUME, VolumeSession } from '../testing/volume-peers.ts';

afterEach(stop);

const FILE = (ROOT_INODE + 1) as InodeNumber;

it('tells of no loss when a deposed leader asks for logs that its successor has replayed', async () => {
  let now = (): number => 0;
  const losses: unknown[] = [];
  const onSyncedLost = (loss: unknown): void => void losses.push(loss);
  const on = await start(3, { now: () => now(), leaseMs: 100, onSyncedLost });
  const dead = await new VolumeSession(on, 'a').open();
  await dead.create('file');
  await dead.execute({ op: 'acquire-delegation', mode: 'write' });
  const old = (await on.cluster.leader(SHARD)).number;
  const peers = [1, 2, 3].filter((peer) => peer !== old) as PeerNumber[];
  const logs = peers.map((peer) => on.intents.get(peer)!);
  const id = { shard: SHARD, session: dead.id, epoch: 1 };
  await Promise.all(logs.map((log) => log.begin(id, 'node/1')));
  await dead.execute({ op: 'keep-intents', peers, epoch: 1 }, ROOT_VOLUME);
  const steps = [{ timeNs: 1n, operation: { op: 'set-attributes', ino: FILE, size: 5 } }];
  const intent = encode({ volume: VOLUME, sequence: 100, steps, nextInode: FILE + 1 });
  for (const log of logs) await appendTo(log, id, { index: 1, settled: 1, intent });
  // The leader is cut off just as it asks, and its questions arrive late.
  const late = Promise.withResolvers<void>();
  const asked = logs.map((log) =>
    vi.spyOn(log, 'take').mockImplementationOnce(async (...question) => {
      for (const peer of peers) on.cluster.cut(old, peer);
      await late.promise;
      return log.take(...question);
    }),
  );
  now = () => performance.now();
  await on.cluster.until(() => logs.every(({ sessions }) => sessions.length === 0));
  const endMs = now();
  now = () => endMs;
  late.resolve();
  await Promise.allSettled(asked.map((take) => take.mock.results[0]?.value));
  on.cluster.heal();
  const other = await new VolumeSession(on, 'b').open();
  expect(await other.view({ view: 'attributes', ino: FILE })).toMatchObject({
    attributes: { size: 5 },
  });
  expect(losses).toEqual([]);
});
