import type { NamedDifference } from '@holdfast/client';
import { type Attributes, ROOT_INODE } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { differenceLines } from './snapshot-differences.ts';

const before: Attributes = {
  ino: ROOT_INODE,
  kind: 'file',
  mode: 0o644,
  uid: 0,
  gid: 0,
  nlink: 1,
  size: 2,
  allocatedBytes: 2,
  rdev: 0,
  atimeNs: 1n,
  mtimeNs: 1n,
  ctimeNs: 1n,
  birthNs: 1n,
};

function linesOf(pathAfter: string, changes: Partial<Attributes>, content = false): string[] {
  const after = { ...before, ctimeNs: 2n, ...changes };
  const paths = { pathBefore: 'a', pathAfter };
  const found: NamedDifference = { kind: 'changed', ino: before.ino, before, after, content };
  return differenceLines([{ ...found, ...paths }]);
}

describe('the lines of a comparison of snapshots', () => {
  it('are one for a file that was only renamed, or only changed', () => {
    expect(linesOf('b', {})).toEqual(['R a -> b']);
    expect(linesOf('a', {}, true)).toEqual(['M a']);
  });

  it('tell that a renamed file has other contents', () => {
    expect(linesOf('b', {}, true)).toEqual(['R a -> b', 'M b']);
  });

  it.each([{ mode: 0o600 }, { uid: 1 }, { gid: 1 }])('tell that a renamed file has %j', (other) => {
    expect(linesOf('b', other)).toEqual(['R a -> b', 'M b']);
  });
});
