import type { LockRequest } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { WRITE_LOCKS_MAX, WriteLocks } from './write-locks.ts';

const lock = (type: LockRequest['type'], start: number, end: number, owner = '1'): LockRequest => ({
  family: 'posix',
  type,
  start,
  end,
  owner,
  pid: 1,
});

it('knows what may end a lock for writing, until all of it is given up', () => {
  const locks = new WriteLocks();
  locks.changed(2, lock('write', 0, 10));
  locks.changed(2, lock('read', 10, 20));
  locks.changed(2, lock('unlock', 0, 5));
  const asked = [
    lock('unlock', 9, 10),
    lock('read', 9, 10),
    lock('unlock', 10, 20),
    lock('unlock', 0, 10, '2'),
  ];
  expect(asked.map((one) => locks.mayEnd(one))).toEqual([true, true, false, false]);
  locks.changed(2, lock('unlock', 0, 10));
  expect(locks.mayEnd(lock('unlock', 0, 10))).toBe(false);
});

it.each(['too many locks', 'a restart'])(
  'assumes one after %s, until the file is closed',
  (why) => {
    const locks = new WriteLocks();
    if (why === 'a restart') locks.inherited(2);
    else for (let at = 0; at <= WRITE_LOCKS_MAX; at++) locks.changed(2, lock('write', at, at + 1));
    expect(locks.mayEnd(lock('unlock', 900, 901))).toBe(true);
    locks.closed(2);
    expect(locks.mayEnd(lock('unlock', 0, 901))).toBe(false);
  },
);
