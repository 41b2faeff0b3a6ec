import { HoldfastError, type NodeReference } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { OpenHandles } from '../inodes/handles.ts';
import { OwnerRights } from '../inodes/owner-rights.ts';
import { OPEN_FLAG } from '../kernel/flags.ts';
import { LockOwners } from '../locks/lock-owners.ts';
import { MappedPages } from '../page-cache/mapped-pages.ts';
import { WriteOrder } from '../page-cache/write-order.ts';
import { RingPollers } from '../quirks/async-callers.ts';
import { ReadsIntoMappings } from '../quirks/reads-into-mappings.ts';
import { RingPositions } from '../quirks/ring-positions.ts';
import { PendingRequest } from '../server/pending-request.ts';
import { FILE_HANDLERS } from './files.ts';
import type { MountState } from './handler.ts';

const node = { volume: 1, ino: 5 } as NodeReference;

it('leaves nothing open when an open fails because stored pages cannot be written back', async () => {
  const handles = new OpenHandles();
  const mappedPages: MappedPages = new MappedPages({
    inodes: handles.inodes,
    isCached: () => false,
    drop: async () => {
      await new Promise(setImmediate);
      mappedPages.outage(node, new HoldfastError('NO_QUORUM'));
    },
    readFrozen: async () => [],
    directory: undefined,
    onFailure: () => {},
  });
  onTestFinished(() => mappedPages.close());
  mappedPages.suspect(node);
  const release = vi.fn<() => Promise<void>>();
  const state = {
    fileSystem: { open: async () => ({ isAlone: false }), release },
    handles,
    mappedPages,
    ringPollers: new RingPollers(),
    lockOwners: new LockOwners(),
    ringPositions: new RingPositions(false),
    readsIntoMappings: new ReadsIntoMappings(handles.inodes, undefined),
    closeToOpen: { openedOtherwise: () => {} },
  } as unknown as MountState;
  const request = new PendingRequest({ node, requestId: 2, pid: 0 } as never, 'open', 0);
  const body = { op: 'open', openFlags: 0, killPrivileges: false } as const;
  await expect(FILE_HANDLERS.open(body, request, state)).rejects.toMatchObject({
    code: 'NO_QUORUM',
  });
  expect(state.handles.inodes.get(node)).toBeUndefined();
  expect(release).toHaveBeenCalledOnce();
});

/** Begins an open during which the volume becomes stale. */
function openWhileRevoked(op: 'open' | 'create', openFlags: number) {
  const handles = new OpenHandles();
  const mappedPages = new MappedPages({ inodes: handles.inodes } as never);
  const openedForPages = vi.spyOn(mappedPages, 'openedForPages');
  const release = vi.fn<() => Promise<void>>();
  const open = async () => {
    handles.markAllStale(node.volume, 'rollback');
    return { isAlone: true };
  };
  const times = { atimeNs: 0n, mtimeNs: 0n, ctimeNs: 0n };
  const sizes = { nlink: 1, size: 0, allocatedBytes: 0, rdev: 0 };
  const attributes = { ino: 5, kind: 'file', mode: 0o644, uid: 0, gid: 0, ...sizes, ...times };
  const create = async () => ({ node, attributes, validMs: 0, created: true });
  const state = {
    fileSystem: { create, open, release, delegationEpochOf: () => undefined },
    handles,
    mappedPages,
    lockOwners: new LockOwners(),
    ringPositions: new RingPositions(false),
    readsIntoMappings: new ReadsIntoMappings(handles.inodes, undefined),
    hasDirectIo: true,
    invalidator: { watchDrops: () => (answer: unknown) => answer, nameAnswered: () => {} },
    movedDirectories: { told: () => {} },
    ownerRights: new OwnerRights(),
    closeToOpen: { openedOtherwise: () => {} },
  } as unknown as MountState;
  const request = new PendingRequest({ node, requestId: 2, pid: 0 } as never, op, 0);
  const body = { name: 'f', mode: 0o644, umask: 0, openFlags, killPrivileges: false };
  const reply = FILE_HANDLERS[op](body as never, request, state);
  return { reply, handles, release, openedForPages };
}

it.each(['open', 'create'] as const)(
  'refuses %s during which the volume becomes stale, so that the kernel tries again',
  async (op) => {
    const { reply, handles, release } = openWhileRevoked(op, 0);
    await expect(reply).rejects.toMatchObject({ code: 'ESTALE' });
    expect(handles.inodes.get(node)).toBeUndefined();
    expect(release).toHaveBeenCalledOnce();
  },
);

it('tells a program that it has made a file with O_EXCL, though the volume became stale meanwhile', async () => {
  const { reply, handles, openedForPages } = openWhileRevoked('create', OPEN_FLAG.exclusive);
  await expect(reply).resolves.toBeDefined();
  expect(handles.isStale(2)).toBe(true);
  expect(openedForPages).not.toHaveBeenCalled();
});

it('leaves nothing open when the pages of a file cannot be dropped after O_TRUNC', async () => {
  const release = vi.fn<() => Promise<void>>();
  const state = {
    fileSystem: { open: async () => ({ isAlone: false }), release },
    handles: new OpenHandles(),
    hasDirectIo: true,
    writeOrder: new WriteOrder({ dropPages: () => Promise.reject(new HoldfastError('NO_QUORUM')) }),
  } as unknown as MountState;
  const request = new PendingRequest({ node, requestId: 2, pid: 0 } as never, 'open', 0);
  const body = { op: 'open', openFlags: OPEN_FLAG.truncate, killPrivileges: false } as const;
  await expect(FILE_HANDLERS.open(body, request, state)).rejects.toMatchObject({
    code: 'NO_QUORUM',
  });
  expect(release).toHaveBeenCalledOnce();
});
