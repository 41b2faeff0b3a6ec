import type { LockRequest, NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { WRITE_LOCKS_MAX, WriteLocks } from './write-locks.ts';

const FILE = { volume: 1, ino: 5 } as NodeReference;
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
  locks.changed(FILE, 2, lock('write', 0, 10));
  locks.changed(FILE, 2, lock('read', 10, 20));
  locks.changed(FILE, 2, lock('unlock', 0, 5));
  const asked = [
    lock('unlock', 9, 10),
    lock('read', 9, 10),
    lock('unlock', 10, 20),
    lock('unlock', 0, 10, '2'),
  ];
  expect(asked.map((one) => locks.mayEnd(FILE, one))).toEqual([true, true, false, false]);
  locks.changed(FILE, 2, lock('unlock', 0, 10));
  expect(locks.mayEnd(FILE, lock('unlock', 0, 10))).toBe(false);
});

it.each(['too many locks', 'a restart'])(
  'assumes one after %s, until the file is closed',
  (why) => {
    const locks = new WriteLocks();
    if (why === 'a restart') locks.inherited(FILE, 2);
    else
      for (let at = 0; at <= WRITE_LOCKS_MAX; at++)
        locks.changed(FILE, 2, lock('write', at, at + 1));
    expect(locks.mayEnd(FILE, lock('unlock', 900, 901))).toBe(true);
    locks.closed(FILE, 2);
    expect(locks.mayEnd(FILE, lock('unlock', 0, 901))).toBe(false);
  },
);
