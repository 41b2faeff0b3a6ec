import { HoldfastError, type NodeAnswer, type NodeReference } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { PendingRequest } from '../server/pending-request.ts';
import { MovedNames } from './moved-names.ts';
import type { RenameCall } from './rename-call.ts';

const DIRECTORIES: Readonly<Record<string, number>> = { a: 2, b: 3 };
const file = { volume: 1, ino: 7 } as NodeReference;

/** Two directories `a` and `b`, in which one file has these paths now, and a thread that makes calls. */
function withFileAt(...paths: readonly string[]) {
  const forgotten: NodeReference[] = [];
  const answer = { node: file, validMs: 0 } as NodeAnswer;
  const fileSystem = {
    async lookup({ ino }: NodeReference, name: string) {
      if (paths.includes(`${ino === DIRECTORIES['a'] ? 'a' : 'b'}/${name}`)) return answer;
      throw new HoldfastError('ENOENT');
    },
    forgotten: (node: NodeReference) => void forgotten.push(node),
  };
  let current: RenameCall | undefined;
  const movedNames = new MovedNames(fileSystem, async () => current);
  /** The kernel looks some paths up for a call, and finds the file under each. */
  const call = async (made: RenameCall | undefined, ...found: readonly string[]): Promise<void> => {
    current = made;
    for (const path of found) {
      const [directory = '', name = ''] = path.split('/');
      const node = { volume: 1, ino: DIRECTORIES[directory] } as NodeReference;
      const header = { length: 40, opcode: 1, node, uid: 0, gid: 0, pid: 17, requestId: 2 };
      const request = new PendingRequest({ ...header, isResent: false }, 'lookup', 0);
      await movedNames.found(name, answer, request);
    }
  };
  return { call, forgotten, movedNames };
}

function rename(from: string, to: string): RenameCall {
  return { from, to, isExchange: false };
}

describe('a file that is found under one name after the other', () => {
  it.each([
    { to: 'a/new', isExchange: false, code: 'ENOENT' },
    { to: 'b/old', isExchange: false, code: 'ENOENT' },
    { to: 'a/new', isExchange: true, code: 'ESTALE' },
  ])(
    'is not the same twice when it has lost the first name: %o',
    async ({ to, isExchange, code }) => {
      const { call, forgotten } = withFileAt(to);
      const made = { from: 'a/old', to, isExchange };
      await expect(call(made, 'a/old', to)).rejects.toMatchObject({ code });
      await expect(call(made, to)).rejects.toMatchObject({ code });
      expect(forgotten).toEqual([file, file]);
    },
  );

  it.each([
    { what: 'a stat', made: undefined, found: ['b/x'] },
    { what: 'a rename that the kernel refused', made: rename('b/x', 'b/y'), found: ['b/x'] },
    { what: 'a rename onto another name of it', made: rename('a/x', 'a/y'), found: ['a/x', 'a/y'] },
    { what: 'the same rename', made: rename('a/x', 'b/x'), found: ['a/x', 'b/x'] },
  ])('can be renamed after $what, which found it under a name that is gone', async (earlier) => {
    const { call } = withFileAt('a/x');
    await call(earlier.made, ...earlier.found);
    await expect(call(rename('a/x', 'b/x'), 'a/x')).resolves.toBeUndefined();
  });

  it('is not judged by a rename that has reached the mount', async () => {
    const { call, movedNames } = withFileAt('a/new');
    await call(rename('a/old', 'a/new'), 'a/old');
    movedNames.renaming({ pid: 17 });
    await expect(call(rename('a/old', 'a/new'), 'a/new')).resolves.toBeUndefined();
  });

  it.each([
    { what: 'that has both names', paths: ['a/old', 'a/new'], made: rename('a/old', 'a/new') },
    { what: 'for a caller that renames nothing', paths: ['a/new'], made: undefined },
    { what: 'as a directory on the way', paths: ['a/new'], made: rename('a/old/x', 'a/new/x') },
  ])('is found $what', async ({ paths, made }) => {
    const { call, forgotten } = withFileAt(...paths);
    await call(made, 'a/old', 'a/new');
    expect(forgotten).toEqual([]);
  });
});
