import { type Operation, ROOT_INODE, type SessionId, type VolumeNumber } from '@holdfast/protocol';
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { AT_WORK_MS, RecentWriters } from './recent-writers.ts';
import { start, stop, VolumeSession } from './testing/volume-peers.ts';

const [A, B, C] = ['a', 'b', 'c'] as [SessionId, SessionId, SessionId];
const [ONE, TWO] = [1, 2] as [VolumeNumber, VolumeNumber];
const UNLINK: Operation = { op: 'unlink', parent: ROOT_INODE, name: 'f' };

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
  expect(besideAnother()).toEqual([]);
  nowMs = AT_WORK_MS / 2;
  writers.note({ volume: ONE, session: B, operation: UNLINK });
  expect(besideAnother()).toEqual([A, B]);
  expect(besideAnother(TWO)).toEqual([]);
  nowMs = AT_WORK_MS;
  expect(besideAnother()).toEqual([]);
});

it('does not count a host that works in what it holds, or only closes files', () => {
  const batch: Operation = {
    op: 'batch',
    steps: [{ timeNs: 0n, operation: UNLINK }],
    nextInode: 2,
  };
  writers.note({ volume: ONE, session: A, operation: UNLINK });
  writers.note({ volume: ONE, session: B, operation: batch });
  writers.note({ volume: ONE, session: C, operation: { op: 'release-orphans', inos: [] } });
  expect(besideAnother()).toEqual([]);
});

it('a leader lets a host cache a volume that others change, but not while it changes the volume too', async () => {
  const on = await start(1, { now: () => nowMs });
  onTestFinished(stop);
  const [one, other] = [
    await new VolumeSession(on, 'a').open(),
    await new VolumeSession(on, 'b').open(),
  ];
  const answered = (granted: boolean) => ({ answer: { delegation: { granted } } });
  await other.create('x');
  expect(await one.execute({ op: 'acquire-delegation' })).toMatchObject(answered(true));
  await one.execute({ op: 'return-delegation' });
  await one.create('y');
  expect(await one.execute({ op: 'acquire-delegation' })).toMatchObject(answered(false));
  nowMs += AT_WORK_MS;
  expect(await one.execute({ op: 'acquire-delegation' })).toMatchObject(answered(true));
});
