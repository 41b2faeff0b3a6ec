import type { NodeAnswer, NodeReference } from '@holdfast/protocol';
import { beforeEach, describe, expect, it } from 'vitest';
import { FreshEntries } from '../dentries/fresh-entries.ts';
import { Invalidator } from '../dentries/invalidate.ts';
import { OpenHandles } from '../inodes/handles.ts';
import { OwnerRights } from '../inodes/owner-rights.ts';
import { DIRENT_HEADER_BYTES, ENTRY_BYTES, REPLY_HEADER_BYTES } from '../kernel/abi.ts';
import { LockOwners } from '../locks/lock-owners.ts';
import { RingPollers } from '../quirks/async-callers.ts';
import { MovedDirectories } from '../quirks/moved-directories.ts';
import { MovedNames } from '../quirks/moved-names.ts';
import { PendingRequest } from '../server/pending-request.ts';
import type { MountState } from './handler.ts';
import { HANDLERS } from './table.ts';

const DIRECTORY = { volume: 1, ino: 1 } as NodeReference;
const TIMES = { atimeNs: 0n, mtimeNs: 0n, ctimeNs: 0n, birthNs: 0n };
const SIZES = { nlink: 1, size: 0, allocatedBytes: 0, rdev: 0 };
const FILE = {
  node: { volume: 1, ino: 2 },
  attributes: { ino: 2, kind: 'file', mode: 0o644, uid: 0, gid: 0, ...SIZES, ...TIMES },
  validMs: 6_000,
} as NodeAnswer;

/** Seconds for which the kernel may keep the name and the attributes of the entry at this place of a reply. */
function secondsOf(reply: unknown, at = 0): number[] {
  return [16, 24].map((field) => (reply as Buffer).readUInt32LE(REPLY_HEADER_BYTES + at + field));
}

describe.each([
  ['its volume', 1, [0, 0]],
  ['another volume', 2, [6, 6]],
])('an answer that waits while %s is recalled', (_which, volume, seconds) => {
  const request = () =>
    new PendingRequest({ node: DIRECTORY, requestId: 2, pid: 0 } as never, 'lookup', 0);
  let handles: OpenHandles;
  let invalidator: Invalidator;
  beforeEach(() => {
    handles = new OpenHandles();
    invalidator = new Invalidator({
      channel: { notify: async () => {}, notifyAll: async () => {}, notifyNow: () => true },
      handles,
      isCached: () => true,
      isRestart: false,
      backoffMs: 0,
      runnableTicksOf: () => undefined,
      nowMs: () => 0,
    });
  });
  const afterRecall = async <T>(answer: T): Promise<T> => {
    await new Promise(setImmediate);
    await invalidator.invalidate({ what: 'volume', volume: volume as never });
    return answer;
  };
  const stateOf = (fileSystem: object): MountState =>
    ({
      fileSystem,
      handles,
      invalidator,
      freshEntries: new FreshEntries(),
      listingEnds: new Map(),
      listedNameBytes: new Map(),
      movedDirectories: new MovedDirectories(async () => {}),
      movedNames: new MovedNames(fileSystem as never, async () => ({
        from: 'a',
        to: 'b',
        isExchange: false,
      })),
      lockOwners: new LockOwners(),
      ownerRights: new OwnerRights(),
      closeToOpen: { openedOtherwise: () => {} },
      ringPollers: new RingPollers(),
      hasDirectIo: true,
    }) as unknown as MountState;

  it(`is kept for ${seconds[0]} s in a listing`, async () => {
    const state = stateOf({
      readDirectory: async () => ({ entries: [{ ...FILE, name: 'a', cookie: 1 }], end: true }),
      parentOf: () => afterRecall(DIRECTORY),
    });
    const body = { op: 'readdirplus', handle: 2, offset: 0n, length: 4096 };
    const reply = await HANDLERS.readdirplus(body as never, request(), state);
    const dotBytes = ENTRY_BYTES + DIRENT_HEADER_BYTES + 8;
    expect(secondsOf(reply, 2 * dotBytes)).toEqual(seconds);
  });

  it(`is kept for ${seconds[0]} s when a new file is being opened`, async () => {
    const state = stateOf({
      create: async () => ({ ...FILE, created: true }),
      open: () => afterRecall({ isAlone: false }),
    });
    const body = { op: 'create', name: 'a', mode: 0o644, umask: 0, openFlags: 0 };
    expect(secondsOf(await HANDLERS.create(body as never, request(), state))).toEqual(seconds);
  });

  it(`is kept for ${seconds[0]} s when a rename finds one file under both names`, async () => {
    const answers = [async () => ({ ...FILE, validMs: 0 }), async () => FILE];
    const state = stateOf({ lookup: () => answers.shift()?.() ?? afterRecall(FILE) });
    await HANDLERS.lookup({ op: 'lookup', name: 'a' }, request(), state);
    const reply = await HANDLERS.lookup({ op: 'lookup', name: 'b' }, request(), state);
    expect(secondsOf(reply)).toEqual(seconds);
  });
});
