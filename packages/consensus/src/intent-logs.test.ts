import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { IntentLogId, SessionId, ShardId } from '@holdfast/protocol';
import { EMPTY_MEMBERSHIP } from '@holdfast/raft';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { IntentLogs } from './intent-logs.ts';
import { Wal } from './wal.ts';

/** Of the write-ahead log: above all shards. */
const FIRST_GROUP = 2 ** 16;
const ID: IntentLogId = {
  shard: 3 as ShardId,
  session: '00112233445566aa' as SessionId,
  epoch: 7,
};
const intentOf = (value: number): Uint8Array => Uint8Array.of(value);

describe('intent logs of a peer', () => {
  let directory: string;
  let wal: Wal;
  let logs: IntentLogs;

  const open = async (): Promise<void> => {
    wal = await Wal.open({ disk: directory, segmentBytes: 64 * 1024, onFatal: () => {} });
    logs = new IntentLogs(wal);
  };
  const add = (index: number, settled = 1, id = ID): Promise<void> =>
    logs.append(id, { index, settled, intent: intentOf(index) });
  const taken = async (id = ID): Promise<number[]> => {
    const found: number[] = [];
    for (;;) {
      const some = await logs.take(id, (found.at(-1) ?? 0) + 1);
      if (some.length === 0) return found;
      for (const { index, intent } of some) {
        expect(intent).toEqual(intentOf(index));
        found.push(index);
      }
    }
  };

  beforeEach(async () => {
    directory = mkdtempSync(join(tmpdir(), 'intents-'));
    await open();
    await logs.begin(ID, 'node/1');
  });
  afterEach(() => wal.close());

  it('have after a restart what they took, without what the shard had', async () => {
    for (let index = 1; index <= 5; index += 1) await add(index, Math.max(1, index - 2));
    await wal.close();
    await open();
    expect(await taken()).toEqual([3, 4, 5]);
  });

  it('have it after a restart beside a longer log of the system shard', async () => {
    await wal.create(0, EMPTY_MEMBERSHIP);
    const entry = { term: 1, kind: 'normal', data: intentOf(0) } as const;
    const entries = [1, 2, 3].map((index) => ({ ...entry, index }));
    await wal.append({ group: 0, entries, mustSync: true });
    await add(1);
    await wal.close();
    await open();
    expect(await taken()).toEqual([1]);
  });

  it.each([1, 2, 3, 4])(
    'are whole after kills while old segments are given back, seed %i',
    async (seed) => {
      let state = seed;
      const roll = (sides: number): number => {
        state = (state * 48_271) % 2_147_483_647;
        return state % sides;
      };
      const one = { id: ID, index: 0, settled: 1 };
      const other = { ...one, id: { ...ID, shard: 4 as ShardId } };
      await logs.begin(other.id, 'node/1');
      for (let step = 0; step < 400; step += 1) {
        const log = roll(2) === 0 ? one : other;
        log.index += 1;
        await logs.append(log.id, { ...log, intent: new Uint8Array(5_000) });
        log.settled = Math.max(log.settled, log.index - roll(4));
        logs.settle(log.id, log.settled);
        if (roll(10) > 0) continue;
        await wal.abandon();
        await open();
      }
      for (const { id, index, settled } of [one, other])
        expect(await logs.take(id, settled)).toHaveLength(index - settled + 1);
    },
  );

  it('know a log again of which all has reached the shard', async () => {
    await add(1);
    await add(2, 2);
    await add(3, 3);
    logs.settle(ID, 4);
    await add(4, 4);
    await wal.close();
    await open();
    expect(await taken()).toEqual([3, 4]);
  });

  it('take nothing more once a leader has asked, also after a restart', async () => {
    await add(1);
    expect(await taken()).toEqual([1]);
    await expect(add(2)).rejects.toMatchObject({ code: 'CONFLICT' });
    await wal.close();
    await open();
    await expect(add(2)).rejects.toMatchObject({ code: 'CONFLICT' });
    expect(await taken()).toEqual([1]);
  });

  it('refuse an entry when the one before it is missing', async () => {
    await add(1);
    await expect(add(3)).rejects.toMatchObject({ code: 'CONFLICT' });
    expect(await taken()).toEqual([1]);
  });

  it('keep the last log of a session until the next one is used', async () => {
    await add(1);
    const next = { ...ID, epoch: 8 };
    await logs.begin(next, 'node/1');
    await logs.begin(next, 'node/1');
    expect(await taken()).toEqual([1]);
    await add(1, 1, next);
    await expect(taken()).rejects.toMatchObject({ code: 'NOT_FOUND' });
    expect(await taken(next)).toEqual([1]);
  });

  it('are begun once, however often they are asked for', async () => {
    const other = { ...ID, epoch: 9 };
    await Promise.all([logs.begin(other, 'node/1'), logs.begin(other, 'node/1')]);
    expect(wal.groups.size).toBe(2);
  });

  it.each([
    ['a higher', 9],
    ['after a step of the clock, a lower', 5],
  ])('stay when the first entry of an older log comes late, with %s epoch', async (_, epoch) => {
    const newer = { ...ID, epoch };
    await logs.begin(newer, 'node/1');
    await add(1);
    await add(1, 1, newer);
    expect(await taken(newer)).toEqual([1]);
  });

  it('keep their entries when an older log is begun again and written, both late', async () => {
    const newer = { ...ID, epoch: 9 };
    await logs.begin(newer, 'node/1');
    await add(1, 1, newer);
    await logs.begin(ID, 'node/1');
    await add(1);
    expect(await taken(newer)).toEqual([1]);
  });

  it('take no more than the shard lets them forget', async () => {
    const intent = new Uint8Array(30_000);
    const fill = async (): Promise<never> => {
      for (let index = 1; ; index += 1) await logs.append(ID, { index, settled: 1, intent });
    };
    await expect(fill()).rejects.toMatchObject({ code: 'OVERLOADED' });
    const next = wal.groups.get(FIRST_GROUP)?.lastIndex() ?? 0;
    await logs.append(ID, { index: next, settled: next, intent });
  });

  it('count against their owner also after a restart', async () => {
    const turns = Array.from({ length: 255 }, (_, n) => ({ ...ID, epoch: 100 + n }));
    await Promise.all(turns.map((id) => logs.begin(id, 'node/1')));
    await wal.close();
    await open();
    const next = { ...ID, epoch: 8 };
    expect(logs.ownerOf(ID)).toBe('node/1');
    await expect(logs.begin(next, 'node/1')).rejects.toMatchObject({ code: 'OVERLOADED' });
    await logs.begin(next, 'node/2');
  });

  it('are gone with their session', async () => {
    await add(1);
    const other = { ...ID, session: '00112233445566bb' as SessionId };
    await logs.begin(other, 'node/1');
    logs.ended(ID.shard, ID.session);
    await expect(taken()).rejects.toMatchObject({ code: 'NOT_FOUND' });
    expect(logs.sessions).toEqual([[ID.shard, other.session]]);
    await wal.close();
    await open();
    expect(logs.sessions).toEqual([[ID.shard, other.session]]);
  });

  it('give back the files of the log while entries come and go', async () => {
    const intent = new Uint8Array(4096);
    for (let index = 1; index <= 200; index += 1)
      await logs.append(ID, { index, settled: Math.max(1, index - 3), intent });
    expect(wal.segmentCount).toBeLessThan(4);
  });
});
