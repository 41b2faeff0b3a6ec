import { HoldfastError, type NodeAnswer, type NodeReference } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { MovedNames } from './moved-names.ts';
import { PendingRequest } from './pending-request.ts';

const root = { volume: 1, ino: 1 } as NodeReference;
const file = { volume: 1, ino: 7 } as NodeReference;

/** A directory whose only file has these names, and a caller that is in this call. */
function directory(names: readonly string[], call: 'rename' | 'exchange' | undefined) {
  const forgotten: NodeReference[] = [];
  const answer = (node: NodeReference) => ({ node, validMs: 0 }) as NodeAnswer;
  const fileSystem = {
    async lookup(_parent: NodeReference, name: string) {
      if (names.includes(name)) return answer(file);
      throw new HoldfastError('ENOENT');
    },
    forgotten: (node: NodeReference) => void forgotten.push(node),
  };
  const header = { length: 40, opcode: 1, node: root, uid: 0, gid: 0, pid: 17, requestId: 2 };
  const caller = { call };
  const movedNames = new MovedNames(fileSystem, () => caller.call);
  const find = (name: string) =>
    movedNames.found(
      name,
      answer(file),
      new PendingRequest({ ...header, isResent: false }, 'lookup', 0),
    );
  return { find, forgotten, caller, movedNames };
}

describe('a file that is found under one name after the other', () => {
  it.each([
    { call: 'rename', code: 'ENOENT' },
    { call: 'exchange', code: 'ESTALE' },
  ] as const)('is not the same twice for $call when it has lost the first name', async (row) => {
    const { find, forgotten } = directory(['new'], row.call);
    await find('old');
    await expect(find('new')).rejects.toMatchObject({ code: row.code });
    expect(forgotten).toEqual([file]);
  });

  it.each(['stat', 'rename'])(
    'can be renamed when the first name was that of an earlier %s',
    async (earlier) => {
      const { find, caller, movedNames } = directory(
        ['new'],
        earlier === 'stat' ? undefined : 'rename',
      );
      await find('old');
      if (earlier === 'rename') movedNames.renaming({ pid: 17 });
      caller.call = 'rename';
      await expect(find('new')).resolves.toBeUndefined();
    },
  );

  it.each([
    { what: 'that has both names', names: ['old', 'new'], call: 'rename' },
    { what: 'for a caller that renames nothing', names: ['new'], call: undefined },
  ] as const)('is found $what', async ({ names, call }) => {
    const { find, forgotten } = directory(names, call);
    await find('old');
    await find('new');
    expect(forgotten).toEqual([]);
  });
});
