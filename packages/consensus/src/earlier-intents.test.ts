import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encode, type SessionId, type ShardId } from '@holdfast/protocol';
import { EMPTY_MEMBERSHIP } from '@holdfast/raft';
import { expect, it, onTestFinished } from 'vitest';
import { EarlierIntents } from './earlier-intents.ts';
import { Wal } from './wal.ts';

const ID = { shard: 3 as ShardId, session: '00112233445566aa' as SessionId, epoch: 7 };

it('reads the longest copy of a log, and frees all with their session', async () => {
  const disk = mkdtempSync(join(tmpdir(), 'intents-'));
  const wal = await Wal.open({ disk, segmentBytes: 64 * 1024, onFatal: () => {} });
  onTestFinished(() => wal.close().then(() => rmSync(disk, { recursive: true })));
  const write = async (group: number, ...intents: readonly number[][]): Promise<void> => {
    await wal.create(group, EMPTY_MEMBERSHIP);
    const entries = [[], ...intents].map((bytes, at) => {
      const data = encode([ID.shard, ID.session, ID.epoch, Uint8Array.from(bytes), 'node/1']);
      return { index: at + 1, term: 1, kind: 'normal', data } as const;
    });
    await wal.append({ group, entries, mustSync: true });
  };
  await write(2 ** 16);
  await write(2 ** 16 + 1, [1], [2], [3]);
  const logs = new EarlierIntents(wal);

  const taken = await logs.take(ID, 2);

  expect(taken.map(({ index, intent }) => [index, ...intent])).toEqual([
    [2, 2],
    [3, 3],
  ]);
  await expect(logs.take({ ...ID, epoch: 8 }, 1)).rejects.toMatchObject({ code: 'NOT_FOUND' });
  logs.ended(ID.shard, ID.session);
  expect([logs.sessions, wal.groups.size]).toEqual([[], 0]);
});
