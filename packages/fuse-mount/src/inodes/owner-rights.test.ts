import {
  type AttributeChange,
  HoldfastError,
  type NodeAnswer,
  type NodeReference,
  type RequestContext,
} from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import { CAPABILITY, type Caller } from '../device/caller.ts';
import { PendingRequest } from '../server/pending-request.ts';
import { OwnerRights, TOLD_MAX } from './owner-rights.ts';

const NODE = { volume: 1, ino: 5 } as NodeReference;
const ownedBy = (uid: number, mode = 0o777, node = NODE) =>
  ({ node, attributes: { uid, gid: 10, mode, kind: 'directory' } }) as NodeAnswer;
const request = () =>
  new PendingRequest({ node: NODE, pid: 7, requestId: 2 } as never, 'setattr', 0);

/** The caller is user 1000 of group 10, and in the cluster the file is that of user 2000 and group 20. */
function begin(caller: Partial<Caller> = {}) {
  const findCaller = vi.fn<() => Caller>(() => ({
    uid: 1000,
    gid: 10,
    groups: [],
    isCapable: () => false,
    mayBeMapped: () => false,
    ...caller,
  }));
  const change = async (
    { asOwner = 2000, requestId }: RequestContext,
    ifGroup = 20,
  ): Promise<number> => {
    if (asOwner !== 2000 || ifGroup !== 20)
      throw new HoldfastError('EPERM', undefined, { detail: { owner: 2000, group: 20 } });
    return requestId;
  };
  return { findCaller, change, rights: new OwnerRights(findCaller) };
}

it('does not look for the caller when the kernel knows the owner', async () => {
  const { rights, change, findCaller } = begin();
  rights.told(ownedBy(0));
  rights.settled(ownedBy(2000), request());
  await rights.change(request(), change);
  await rights.remove(request(), [NODE], change);
  expect(findCaller).not.toHaveBeenCalled();
});

it.each([[[]], [[1000]], [[2000, 2000]], [[1000, 2000, 2000]]])(
  'refuses a former owner when the kernel was told %j',
  async (uids: number[]) => {
    const { rights, change } = begin();
    for (const uid of uids) rights.told(ownedBy(uid));
    await expect(rights.change(request(), change)).rejects.toMatchObject({ code: 'EPERM' });
  },
);

it.each([{ uid: 2000 }, { isCapable: () => true }, { mayBeMapped: () => true }])(
  'tries again, under another id, for a caller with %o',
  async (caller) => {
    const { rights, change } = begin(caller);
    rights.settled(ownedBy(1000), request());
    expect(await rights.change(request(), change)).toBe(3);
  },
);

it('tries again under the same id when the refusal is not kept', async () => {
  const { rights, change } = begin({ isCapable: () => true });
  const detail = { owner: 2000, group: 20, isKept: false };
  const held = vi.fn<typeof change>(change);
  held.mockRejectedValueOnce(new HoldfastError('EPERM', undefined, { detail }));
  expect(await rights.remove(request(), [NODE], held)).toBe(2);
});

it('refuses the one who made a file, also after the kernel was told of its next owner', async () => {
  const { rights, change } = begin();
  rights.settled(ownedBy(1000), request());
  rights.told(ownedBy(2000));
  await expect(rights.change(request(), change)).rejects.toMatchObject({ code: 'EPERM' });
});

it.each<[string, Caller['isCapable']]>([
  ['no capabilities', () => false],
  ['those of its own user namespace', (_bits, owner) => owner === 0],
  ['only that to change owners', (bits) => (bits & CAPABILITY.chown) !== 0],
])('lets root change no foreign mode with %s', async (_name, isCapable) => {
  const { rights, change } = begin({ uid: 0, isCapable });
  await expect(rights.change(request(), change)).rejects.toMatchObject({ code: 'EPERM' });
});

it("trusts the kernel's check of the times of a directory whose owner it was told", async () => {
  const { rights, change } = begin();
  rights.told(ownedBy(2000));
  expect(await rights.change(request(), change, { mtime: 1n })).toBe(2);
});

it.each<[AttributeChange, Partial<Caller>, string]>([
  [{ mode: 0o2755 }, {}, 'rejected'],
  [{ mode: 0o2755 }, { groups: [20] }, 'fulfilled'],
  [{ mode: 0o2755 }, { isCapable: (bits) => bits === CAPABILITY.fsetid }, 'fulfilled'],
  [
    { mode: 0o2755 },
    { isCapable: (_, owner, group) => owner === 2000 && group !== 20 },
    'rejected',
  ],
  [{ mode: 0o755 }, {}, 'fulfilled'],
  [{ gid: 10 }, {}, 'fulfilled'],
  [{ gid: 10 }, { gid: 11 }, 'rejected'],
  [{ gid: 20 }, {}, 'fulfilled'],
])(
  'judges %o by the group that the file has now, for an owner with %o',
  async (of, caller, status) => {
    const { rights, change } = begin({ uid: 2000, ...caller });
    const untold = rights.change(request(), change, of);
    rights.settled(ownedBy(2000), request());
    const told = rights.change(request(), change, of);
    expect(await Promise.allSettled([untold, told])).toMatchObject([{ status }, { status }]);
  },
);

it.each<[number, Partial<Caller>, number | undefined]>([
  [0o2755, { gid: 11 }, 11],
  [0o2755, { gid: 11, groups: [10] }, 10],
  [0o2755, { isCapable: () => true }, undefined],
  [0o755, {}, undefined],
])('names a group of the maker for a new file of mode %i; %o', async (mode, caller, group) => {
  const fileSystem = { getAttributes: async () => ownedBy(0, 0o2777) };
  const options = await begin(caller).rights.forNewFile(request(), { mode } as never, fileSystem);
  expect(options.setGroupOf).toBe(group);
});

it('names the caller where a directory is sticky, or forgotten', async () => {
  const { rights, change } = begin();
  rights.told(ownedBy(0, 0o1777));
  await expect(rights.remove(request(), [NODE], change)).rejects.toMatchObject({ code: 'EPERM' });
  rights.told(ownedBy(0));
  for (let ino = 0; ino < 2 * TOLD_MAX; ino++)
    rights.told(ownedBy(0, 0, { volume: 2, ino } as NodeReference));
  await expect(rights.remove(request(), [NODE], change)).rejects.toMatchObject({ code: 'EPERM' });
});
