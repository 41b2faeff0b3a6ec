import type { LockAnswer, NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { OpenHandles } from '../inodes/handles.ts';
import { DeferredRelease } from '../locks/deferred-release.ts';
import { LockOwners } from '../locks/lock-owners.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import type { MountState } from './handler.ts';
import { LOCK_HANDLERS } from './locks.ts';

const node = { volume: 1, ino: 5 } as NodeReference;
const lock = { family: 'posix', type: 'write', start: 0, end: 1, owner: '1', pid: 1 } as const;

it.each(['before', 'after'])(
  'remembers a lock when a close of another thread ends %s it is granted',
  async (when) => {
    const lockOwners = new LockOwners();
    const givenUp = Promise.withResolvers<void>();
    let closing: Promise<void> | undefined;
    const setLock = async (): Promise<LockAnswer> => {
      closing = lockOwners.release(node, lock.owner, () => givenUp.promise);
      if (when === 'after') return {};
      givenUp.resolve();
      await closing;
      return {};
    };
    const state = {
      lockOwners,
      fileSystem: {
        delegationEpochOf: () => undefined,
        setLock,
      },
      handles: new OpenHandles(),
      released: async () => {},
      endedLocks: new DeferredRelease({ releaseLocks: async () => {} }),
      mappedPages: { locked: async () => {} },
    } as unknown as MountState;
    await LOCK_HANDLERS.setlkw(
      { op: 'setlkw', handle: 2, lock },
      { node } as PendingRequest,
      state,
    );
    givenUp.resolve();
    await closing;
    expect(lockOwners.mayHold(node, lock.owner)).toBe(true);
  },
);
