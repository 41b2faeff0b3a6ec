import { HoldfastError, LIMITS, type Operation, ROOT_INODE } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { MemoryJournal } from '../session/request-journal.ts';
import { Session } from '../session/session.ts';
import { ADDRESS, create, request, SessionShard, SHARD } from '../session/test-shard.ts';
import { ChangeLog } from '../write-back/journal/change-log.ts';
import { VolumeChanges } from '../write-back/volume-changes.ts';

const LISTING = { view: 'read-directory', ino: ROOT_INODE, after: 0, count: 100 } as const;

let shard: SessionShard;
let session: Session;
let changes: VolumeChanges;
let isCached: boolean;
beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  shard = new SessionShard();
  isCached = true;
  session = new Session({
    cluster: shard,
    journal: new MemoryJournal(),
    host: 'h',
    onNotice: () => {},
    volumesOf: async () => [ADDRESS.volume],
    onEnded: async () => changes.lost(),
    onRolledBack: async () => {},
    nowNs: () => 1n,
  });
  changes = new VolumeChanges({
    address: ADDRESS,
    session,
    log: new ChangeLog(undefined),
    contents: {
      durable: async (operation: Operation) => operation,
      forget: () => {},
      isShort: false,
      fenced: () => {},
      grow: async () => undefined,
      notesOf: () => [],
      store: () => Promise.reject(new Error('nothing is written')),
    },
    isCached: () => isCached,
    onLost: () => {},
    nowNs: () => 1n,
  });
});
afterEach(() => {
  session.abandon();
  vi.useRealTimers();
});

const names = async (): Promise<string[]> =>
  (await changes.view(LISTING)).entries.map(({ name }) => name);

it('loses nothing that follows on a change which timed out and takes effect later', async () => {
  await changes.execute(create('first'), request(2));
  await names();
  expect(changes.isWhole).toBe(true);
  const { callLeader } = shard;
  let late: unknown;
  shard.callLeader = async (_shard, method, header) => {
    if (method === 'meta.execute') late = header;
    throw new HoldfastError('NO_QUORUM');
  };
  // Without a heartbeat, the shard has to judge the next change.
  await vi.advanceTimersByTimeAsync(LIMITS.sessionTrustMs + 1);
  await expect(changes.execute(create('late'), request(4))).rejects.toMatchObject({
    code: 'NO_QUORUM',
  });
  shard.callLeader = callLeader;
  await vi.advanceTimersByTimeAsync(LIMITS.sessionKeepaliveMs);
  expect(await names()).toEqual(['first']);

  await shard.callLeader(SHARD, 'meta.execute', late);
  await changes.execute(create('next'), request(6));
  await changes.sync();
  expect(await names()).toEqual(['first', 'late', 'next']);
});

it('counts on no directory that was granted to a session which has ended since', async () => {
  isCached = false;
  const inside = (name: string) => ({ ...create(name), parent: 2 }) as Operation;
  await changes.execute({ ...create('d'), kind: 'directory' } as Operation, request(2));
  await vi.advanceTimersByTimeAsync(2_000);
  const { callLeader } = shard;
  const [granted, arrival] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  shard.callLeader = async (...call) => {
    const outcome = await callLeader<never>(...call);
    if (shard.commands.at(-1)?.operation.op !== 'acquire-delegation') return outcome;
    shard.callLeader = callLeader;
    granted.resolve();
    return arrival.promise.then(() => outcome);
  };
  await changes.execute(inside('a'), request(4));
  await granted.promise;
  shard.expire(session.idWith(SHARD));
  await session.view(ADDRESS, LISTING);
  arrival.resolve();
  await expect(changes.execute(inside('b'), request(6))).resolves.toMatchObject({ created: true });
});
