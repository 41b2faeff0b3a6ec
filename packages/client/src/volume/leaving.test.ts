import type { InodeNumber, NodeReference, VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { FilesInUse } from '../file-system/files-in-use.ts';
import { Leaving } from './leaving.ts';

const V = 7 as VolumeNumber;
const F: NodeReference = { volume: V, ino: 5 as InodeNumber };

function bench() {
  const files = new FilesInUse({ release: async () => {}, nowMs: () => 0 });
  const left: VolumeNumber[] = [];
  /** Files whose close(2) has returned, and that still count as open. */
  const closing = new Set<NodeReference>();
  const gate = { opened: Promise.resolve() };
  const leaving = new Leaving({
    openFiles: () => files.openIn(V),
    settled: async (ino) => {
      for (const node of closing) if (node.ino === ino) await files.closed(node);
    },
    leave: async (isUsed) => {
      await gate.opened;
      if (isUsed()) return true;
      left.push(V);
      return false;
    },
  });
  return { files, left, closing, gate, leaving };
}

describe('a volume that another host wants to use alone', () => {
  it('is left when no program has a file open', async () => {
    const { files, left, leaving } = bench();
    files.opened({ volume: 8 as VolumeNumber, ino: F.ino });
    expect(await leaving.leave()).toBe(false);
    expect(left).toEqual([V]);
  });

  it('is kept for a program that has one open', async () => {
    const { files, left, leaving } = bench();
    files.opened(F);
    expect(await leaving.leave()).toBe(true);
    expect(left).toEqual([]);
    await files.closed(F);
    expect(await leaving.leave()).toBe(false);
  });

  it('is left when the last close has returned, though the kernel has yet to tell', async () => {
    const { files, closing, leaving } = bench();
    files.opened(F);
    closing.add(F);
    expect(await leaving.leave()).toBe(false);
  });

  it('is kept when a close waits for another file to be opened', async () => {
    const { files, closing, leaving } = bench();
    files.opened(F);
    closing.add(F);
    const answer = leaving.leave();
    files.opened({ ...F, ino: 6 as InodeNumber });
    await leaving.over();
    expect(await answer).toBe(true);
  });

  it('is kept for a file that is opened meanwhile', async () => {
    const { files, left, gate, leaving } = bench();
    const late = Promise.withResolvers<void>();
    gate.opened = late.promise;
    const answer = leaving.leave();
    files.opened(F);
    late.resolve();
    await leaving.over();
    expect(await answer).toBe(true);
    expect(left).toEqual([]);
  });
});
