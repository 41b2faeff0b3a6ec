import { HoldfastError, type NodeReference } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { RingPollers } from '../device/async-callers.ts';
import { OpenHandles } from '../handles.ts';
import { MappedPages } from '../mapped-pages.ts';
import { PendingRequest } from '../pending-request.ts';
import { UnlockedStores } from '../unlocked-stores.ts';
import { FILE_HANDLERS } from './files.ts';
import type { MountState } from './handler.ts';

const node = { volume: 1, ino: 5 } as NodeReference;

it('leaves nothing open when an open fails because stored pages cannot be written back', async () => {
  const mappedPages: MappedPages = new MappedPages({
    isCached: () => false,
    drop: async () => {
      await new Promise(setImmediate);
      mappedPages.outage(node, new HoldfastError('NO_QUORUM'));
    },
    isWritten: () => true,
    readFrozen: async () => [],
    directory: undefined,
    onFailure: () => {},
  });
  onTestFinished(() => mappedPages.close());
  mappedPages.suspect(node);
  const release = vi.fn<() => Promise<void>>();
  const state = {
    fileSystem: { open: async () => ({ isAlone: false }), release },
    handles: new OpenHandles(),
    mappedPages,
    ringPollers: new RingPollers(),
    unlockedStores: new UnlockedStores({} as never),
  } as unknown as MountState;
  const request = new PendingRequest({ node, requestId: 2, pid: 0 } as never, 'open', 0);
  const body = { op: 'open', openFlags: 0, killPrivileges: false } as const;
  await expect(FILE_HANDLERS.open(body, request, state)).rejects.toMatchObject({
    code: 'NO_QUORUM',
  });
  expect(state.handles.isOpen(node)).toBe(false);
  expect(release).toHaveBeenCalledOnce();
});
