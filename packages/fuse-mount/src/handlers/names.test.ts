import type { NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { Invalidator } from '../dentries/invalidate.ts';
import { OpenHandles } from '../inodes/handles.ts';
import { OwnerRights } from '../inodes/owner-rights.ts';
import { RENAME_FLAG } from '../kernel/flags.ts';
import { encodeInvalidateEntry } from '../kernel/notify.ts';
import { MovedDirectories } from '../quirks/moved-directories.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import type { MountState } from './handler.ts';
import { NAME_HANDLERS } from './names.ts';

const DIRECTORY = { volume: 1, ino: 1 } as NodeReference;

it('a recall follows a cached entry that an exchange moves from the second name to the first', async () => {
  const request = { node: DIRECTORY, pid: 7 } as PendingRequest;
  const exchange = { name: 'a', newParent: DIRECTORY, newName: 'b', flags: RENAME_FLAG.exchange };
  const sent: Buffer[] = [];
  const invalidator: Invalidator = new Invalidator({
    channel: {
      notify: async () => {},
      notifyNow: () => true,
      notifyAll: async (messages) => {
        const isFirst = sent.length === 0 && messages.length > 0;
        sent.push(...messages);
        if (isFirst) await NAME_HANDLERS.rename({ op: 'rename', ...exchange }, request, state);
      },
    },
    handles: new OpenHandles(),
    isCached: () => true,
    isRestart: false,
    backoffMs: 0,
    runnableTicksOf: () => undefined,
    nowMs: () => 0,
  });
  const state = {
    invalidator,
    movedNames: { renaming: () => {} },
    unlockedStores: { beforeNamesChange: async () => {} },
    ownerRights: new OwnerRights(),
    movedDirectories: new MovedDirectories(async () => {}),
    fileSystem: { rename: async () => {} },
  } as unknown as MountState;
  invalidator.absenceAnswered(request, 'b', 60_000);
  await invalidator.invalidate({ what: 'volume', volume: DIRECTORY.volume });
  expect(sent).toContainEqual(encodeInvalidateEntry(DIRECTORY, 'a'));
});

it('has the owners checked in both directories of a rename', async () => {
  const newParent = { ...DIRECTORY, ino: 9 } as NodeReference;
  const state = {
    invalidator: { namesMoving: () => {} },
    movedNames: { renaming: () => {} },
    unlockedStores: { beforeNamesChange: async () => {} },
    ownerRights: { remove: (_: unknown, directories: unknown) => Promise.reject(directories) },
  } as unknown as MountState;
  const body = { op: 'rename', name: 'a', newParent, newName: 'b', flags: 0 } as const;
  const renaming = NAME_HANDLERS.rename(body, { node: DIRECTORY } as PendingRequest, state);
  await expect(renaming).rejects.toEqual([DIRECTORY, newParent]);
});

it('lets the mark of an incomplete volume be moved away, but not exchanged', async () => {
  const state = {
    invalidator: { namesMoving: () => {} },
    movedNames: { renaming: () => {} },
    unlockedStores: { beforeNamesChange: async () => {} },
    ownerRights: { remove: async () => {} },
    movedDirectories: new MovedDirectories(async () => {}),
  } as unknown as MountState;
  const names = { name: '.holdfast-receive', newParent: DIRECTORY, newName: 'b' };
  const request = { node: DIRECTORY } as PendingRequest;
  const rename = (flags: number) =>
    NAME_HANDLERS.rename({ op: 'rename', ...names, flags }, request, state);
  await rename(0);
  await expect(rename(RENAME_FLAG.exchange)).rejects.toMatchObject({ code: 'EPERM' });
});
