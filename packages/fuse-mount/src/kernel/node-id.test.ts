import { type ListedEntry, SNAPSHOT_NUMBERS_FROM } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { ENTRY_BYTES, REPLY_HEADER_BYTES } from './abi.ts';
import { Listing } from './listing.ts';

const ATTRIBUTES = {
  kind: 'file',
  size: 0,
  allocatedBytes: 0,
  atimeNs: 0n,
  mtimeNs: 0n,
  ctimeNs: 0n,
};
const INODES = [1, 2 ** 22, 2 ** 29 - 4096].flatMap((first) =>
  Array.from({ length: 4096 }, (_, index) => first + index),
);

/** The numbers that READDIRPLUS gives the kernel for an inode. */
function told(volume: number, ino: number) {
  const listing = new Listing(256, { plus: true });
  const entry = { name: 'a', cookie: 1, node: { volume, ino }, attributes: ATTRIBUTES, validMs: 0 };
  listing.add(entry as ListedEntry, 0);
  const at = (offset: number) => listing.finish().readBigUInt64LE(REPLY_HEADER_BYTES + offset);
  return { nodeId: at(0), stIno: at(40), dIno: at(ENTRY_BYTES) };
}

describe.each([1, 8191, 8192, SNAPSHOT_NUMBERS_FROM, 2 ** 23 - 1])(
  'st_ino in volume %i',
  (volume) => {
    it.each([
      ['as a double', (stIno: bigint) => Number(stIno)],
      ['in 32 bits', (stIno: bigint) => Number(BigInt.asUintN(32, stIno))],
    ])('tells files apart when a program keeps it %s', (_how, keep) => {
      expect(new Set(INODES.map((ino) => keep(told(volume, ino).stIno))).size).toBe(INODES.length);
    });

    it.each([1, 2047, 2 ** 40 - 1])(
      'equals d_ino and keeps volume and node id, for inode %i',
      (ino) => {
        const { nodeId, stIno, dIno } = told(volume, ino);
        expect(dIno).toBe(stIno);
        expect(stIno >> 40n).toBe(BigInt(volume));
        expect(nodeId).toBe((BigInt(volume) << 40n) + BigInt(ino));
      },
    );
  },
);
