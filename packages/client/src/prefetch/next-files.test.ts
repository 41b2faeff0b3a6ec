import type { Attributes, NodeReference } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { NextFiles } from './next-files.ts';

it.each([
  { size: 1_000_000, inos: [50, 52, 54], isReadAhead: true },
  { size: 1_000_000, inos: [50, 70, 40, 60, 52], isReadAhead: false },
  { size: 4_000, inos: [50, 70, 40, 60, 52], isReadAhead: true },
])(
  'reads larger files ahead only for a program that goes in order: %j',
  ({ size, inos, isReadAhead }) => {
    const files = new NextFiles(({ ino }) => ({ ino, kind: 'file', size }) as Attributes);
    const nodes = inos.map((ino) => ({ volume: 1, ino }) as NodeReference);
    for (const node of nodes) files.read(node);
    expect(files.after(nodes.at(-1) as NodeReference).length > 0).toBe(isReadAhead);
  },
);

it('names large files only for a program that reads large ones in a row', () => {
  const files = new NextFiles(
    ({ ino }) => ({ ino, kind: 'file', size: ino === 53 ? 100 : 1e9 }) as Attributes,
  );
  const after = (ino: number): number[] => {
    const node = { volume: 1, ino } as NodeReference;
    files.read(node);
    return files.after(node, 4096).map((next) => next.ino);
  };
  expect([50, 51, 52, 53].map(after)).toEqual([[], [53], [53, 54, 55, 56], []]);
});
