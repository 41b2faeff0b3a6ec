import type { NodeReference } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { type StoredTarget, writeStored } from './scattered-stores.ts';

const MIB = 2 ** 20;

/** Stores `width` bytes at every `stride`, in a file full of another host's bytes. Resolves to the ids of the changes. */
async function store(stride: number, width: number, delegation: 'none' | 'held' | 'recalled') {
  const file = Buffer.alloc(MIB, delegation === 'recalled' ? '?' : 'o');
  let isCached = delegation !== 'none';
  const ids: number[] = [];
  const fileSystem: StoredTarget['fileSystem'] = {
    isCached: () => isCached,
    read: async (_node, offset, length) => {
      const read = Buffer.from(file.subarray(offset, offset + length));
      file.fill('o');
      isCached = delegation !== 'recalled';
      return [read];
    },
    writeBack: async (_node, pieces, { requestId }) => {
      ids.push(requestId);
      for (const { offset, bytes } of pieces) file.set(bytes, offset);
    },
  };
  const stored = Array.from({ length: MIB / stride }, (_, index) => ({
    offset: (index + 1) * stride - width,
    bytes: Buffer.alloc(width, 's'),
  }));
  const request = { uid: 0, gid: 0, pid: 0, requestId: 8 };
  await writeStored(stored, { fileSystem, node: {} as NodeReference, request, refuseVoid() {} });
  expect(file.equals(Buffer.alloc(MIB, 's'.repeat(width).padStart(stride, 'o')))).toBe(true);
  return ids;
}

describe('stores at many places', () => {
  it('are one change under a delegation', async () => {
    expect(await store(256, 1, 'held')).toEqual([8]);
  });

  it.each(['none', 'recalled'] as const)('are several, when the delegation is: %s', async (how) => {
    expect(await store(256, 1, how)).toEqual([0, 0, 0, 8]);
  });

  it('are split by their bytes too', async () => {
    expect(await store(1024, 1000, 'none')).toHaveLength(8);
  });
});
