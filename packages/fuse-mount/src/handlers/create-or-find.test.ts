import { constants } from 'node:fs';
import { type CreateOptions, codeOf, HoldfastError } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import type { PendingRequest } from '../server/pending-request.ts';
import { createOrFind } from './create-or-find.ts';

const { O_RDONLY, O_RDWR, O_TRUNC } = constants;
/** Of a thread that is not visible. */
const REQUEST = { uid: 1000, gid: 100, pid: 0 } as PendingRequest;

function outcome(
  create: () => Promise<unknown>,
  { openFlags = O_RDWR, directory = 0o777, exclusive = false },
) {
  const fileSystem = {
    create,
    getAttributes: async () => ({ attributes: { mode: directory } }),
    forgotten: () => {},
  };
  return createOrFind(
    { name: 'f', openFlags },
    { exclusive } as CreateOptions,
    REQUEST,
    fileSystem as never,
  ).then(() => 'opened', codeOf);
}

it.each([
  ['its own', { uid: 1000, mode: 0o600 }, { directory: 0o1777 }, 'opened'],
  ['that of its group', { gid: 100, mode: 0o660 }, {}, 'opened'],
  ['one to read', { mode: 0o644 }, { openFlags: O_RDONLY }, 'opened'],
  ['one to read, with O_TRUNC', { mode: 0o644 }, { openFlags: O_RDONLY | O_TRUNC }, 'ESTALE'],
  ['a private one', { mode: 0o600 }, {}, 'ESTALE'],
  ['one that shuts a group out', { mode: 0o606 }, {}, 'ESTALE'],
  ['one with an ACL', { mode: 0o666, acls: 1 }, {}, 'ESTALE'],
  ['a foreign one in a sticky directory', { mode: 0o666 }, { directory: 0o1777 }, 'ESTALE'],
])('finds a file that another host has just made: %s', async (_, file, how, expected) => {
  const found = { created: false, attributes: { uid: 0, gid: 0, ...file } };
  expect(await outcome(async () => found, how)).toBe(expected);
});

it('says EEXIST only with O_EXCL', async () => {
  const exists = () => Promise.reject(new HoldfastError('EEXIST'));
  expect(await outcome(exists, { exclusive: true })).toBe('EEXIST');
  expect(await outcome(exists, {})).toBe('ESTALE');
});
