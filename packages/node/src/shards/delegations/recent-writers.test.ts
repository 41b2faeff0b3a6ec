import {
  type Command,
  decode,
  INTERNAL_SESSION,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type SessionId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { SHARD, start, stop, VolumeSession } from '../testing/volume-peers.ts';
import { AT_WORK_MS, BUSY_STEPS, GOES_ON_MS, RecentWriters } from './recent-writers.ts';

const [A, B, C] = ['a', 'b', 'c'] as [SessionId, SessionId, SessionId];
const [ONE, TWO] = [1, 2] as [VolumeNumber, VolumeNumber];
const UNLINK: Operation = { op: 'unlink', parent: ROOT_INODE, name: 'f' };
const BATCH: Operation = { op: 'batch', steps: [{ timeNs: 0n, operation: UNLINK }], nextInode: 2 };
const SHARE: Operation = { op: 'acquire-delegation', exclusive: false };

let nowMs: number;
let writers: RecentWriters;
beforeEach(() => {
  nowMs = 0;
  writers = new RecentWriters(() => nowMs);
});

const besideAnother = (volume = ONE): SessionId[] =>
  [A, B, C].filter((session) => writers.isBesideAnother({ volume, session }));

it('counts hosts that change one volume, until one of them has paused', () => {
  writers.note({ volume: ONE, session: A, operation: UNLINK });
  writers.note({ volume: TWO, session: C, operation: UNLINK });
  nowMs = AT_WORK_MS / 2;
  expect(besideAnother()).toEqual([]);
  writers.note({ volume: ONE, session: B, operation: UNLINK });
  nowMs += GOES_ON_MS;
  expect(besideAnother()).toEqual([A, B]);
  expect(besideAnother(TWO)).toEqual([]);
  nowMs = AT_WORK_MS;
  expect(besideAnother()).toEqual([]);
});

it('does not count a host that works under its write delegation, or only closes files', () => {
  writers.note({ volume: ONE, session: A, operation: UNLINK });
  writers.note({ volume: ONE, session: B, operation: BATCH });
  writers.note({ volume: ONE, session: C, operation: { op: 'release-orphans', inos: [] } });
  expect(besideAnother()).toEqual([B, C]);
  nowMs = GOES_ON_MS;
  expect(besideAnother()).toEqual([]);
});

it('expects no more changes of a host that is busy again under its write delegation', () => {
  const steps = Array.from({ length: BUSY_STEPS }, () => ({ timeNs: 0n, operation: UNLINK }));
  for (const operation of [UNLINK, BATCH]) writers.note({ volume: ONE, session: A, operation });
  expect(besideAnother()).toEqual([B, C]);
  writers.note({ volume: ONE, session: A, operation: { ...BATCH, steps } });
  expect(besideAnother()).toEqual([]);
});

it('expects another change of a host for a moment, but not of the cluster itself', () => {
  writers.note({ volume: ONE, session: A, operation: UNLINK });
  writers.note({ volume: TWO, session: INTERNAL_SESSION, operation: UNLINK });
  nowMs = GOES_ON_MS - 1;
  expect(besideAnother()).toEqual([B, C]);
  expect(besideAnother(TWO)).toEqual([]);
  nowMs = GOES_ON_MS;
  expect(besideAnother()).toEqual([]);
});

it('expects one of a host that downgrades just after a batch, and not of one that lay idle', () => {
  writers.note({ volume: TWO, session: A, operation: BATCH });
  nowMs = AT_WORK_MS / 2;
  writers.note({ volume: ONE, session: A, operation: BATCH });
  expect(besideAnother()).toEqual([]);
  nowMs = AT_WORK_MS + 1;
  for (const volume of [TWO, ONE]) writers.note({ volume, session: A, operation: SHARE });
  expect(besideAnother()).toEqual([B, C]);
  expect(besideAnother(TWO)).toEqual([]);
  nowMs += GOES_ON_MS;
  expect(besideAnother()).toEqual([]);
});

/** On a real leader that goes by `nowMs`. */
async function twoSessions() {
  const on = await start(1, { now: () => nowMs });
  onTestFinished(stop);
  const one = await new VolumeSession(on, 'a').open();
  return { on, one, other: await new VolumeSession(on, 'b').open() };
}

it('a leader lets a host cache a volume soon after others have changed it, and later when it has too', async () => {
  const { one, other } = await twoSessions();
  const answered = (granted: boolean) => ({ answer: { delegation: { granted } } });
  await other.create('x');
  expect(await one.execute({ op: 'acquire-delegation' })).toMatchObject(answered(false));
  nowMs += GOES_ON_MS;
  expect(await one.execute({ op: 'acquire-delegation' })).toMatchObject(answered(true));
  await one.execute({ op: 'return-delegation' });
  await one.create('y');
  nowMs += GOES_ON_MS;
  expect(await one.execute({ op: 'acquire-delegation' })).toMatchObject(answered(false));
  nowMs += AT_WORK_MS;
  expect(await one.execute({ op: 'acquire-delegation' })).toMatchObject(answered(true));
});

it('a leader counts a change from its arrival on, not only once it is committed', async () => {
  const { on, one, other } = await twoSessions();
  const { driver } = await on.cluster.leader(SHARD);
  const propose = driver.propose.bind(driver);
  const [arrived, mayCommit] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  vi.spyOn(driver, 'propose').mockImplementation(async (shard, data, options) => {
    if ((decode(data) as Command).session === other.id) {
      arrived.resolve();
      await mayCommit.promise;
    }
    return propose(shard, data, options);
  });
  const created = other.create('x');
  await arrived.promise;
  const asked = await one.execute({ op: 'acquire-delegation' });
  one.onRecall = () => void one.execute({ op: 'return-delegation' });
  mayCommit.resolve();
  await created;
  expect(asked).toMatchObject({ answer: { delegation: { granted: false } } });
});

it('a leader tells a host where others are at work, and lets it cache the volume when all have their directories', async () => {
  const { one, other } = await twoSessions();
  const [first, second] = [2, 3] as [InodeNumber, InodeNumber];
  const mkdir = async (session: VolumeSession, parent: InodeNumber, name: string) => {
    const kind = { kind: 'directory', mode: 0o755, uid: 0, gid: 0, rdev: 0, target: '' } as const;
    const result = await session.execute({ op: 'create', parent, name, ...kind, exclusive: true });
    return result.ok ? result.answer.othersAt : result.code;
  };
  const delegation = async (session: VolumeSession, around?: InodeNumber) => {
    const part = around !== undefined && { exclusive: true, around };
    const result = await session.execute({ op: 'acquire-delegation', ...part });
    return result.ok ? result.answer.delegation : result.code;
  };
  expect(await mkdir(one, ROOT_INODE, 'first')).toBeUndefined();
  nowMs += AT_WORK_MS;
  expect(await mkdir(other, ROOT_INODE, 'second')).toBeUndefined();
  expect(await mkdir(one, first, 'x')).toEqual([ROOT_INODE]);
  expect(await mkdir(other, second, 'x')).toEqual([first]);
  await delegation(one, first);
  expect(await delegation(one)).toEqual({ granted: false });
  await delegation(other, second);
  expect(await delegation(one)).toEqual({ granted: true });
  expect(await delegation(other)).toEqual({ granted: true, isShared: true });
});
