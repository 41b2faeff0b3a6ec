/** What a file holds, as the list of what was done to it. That is small, and gives its bytes on demand. Pure. */
import { createCipheriv } from 'node:crypto';

/** A write, or a truncation to `offset` if it has no `data`. In bytes. */
export interface Change {
  readonly offset: number;
  readonly data?: { readonly length: number; readonly seed: number };
}

/** The files of a volume, a snapshot or a backup by their paths, each with its oldest change first. */
export type Files = Readonly<Record<string, readonly Change[]>>;

const UNITS = { B: 1, K: 2 ** 10, M: 2 ** 20 } as const;

/** The bytes of a size such as `40K`. `none` is infinite. */
export function bytesIn(size = 'none'): number {
  if (size === 'none') return Number.POSITIVE_INFINITY;
  return Number.parseInt(size, 10) * UNITS[size.at(-1) as keyof typeof UNITS];
}

/** The bytes of a write. Those of every third seed can be compressed. */
export function dataOf({ length, seed }: NonNullable<Change['data']>): Buffer {
  if (seed % 3 === 0) return Buffer.alloc(length, `data ${seed}\n`);
  const key = Buffer.alloc(16, `${seed} `);
  return createCipheriv('aes-128-ctr', key, key).update(Buffer.alloc(length));
}

/** The size of a file in bytes. */
export function sizeOf(changes: readonly Change[]): number {
  return changes.reduce(
    (size, { offset, data }) => (data ? Math.max(size, offset + data.length) : offset),
    0,
  );
}

/** The bytes of a file. */
export function contentOf(changes: readonly Change[]): Buffer {
  const content = Buffer.alloc(sizeOf(changes));
  for (const { offset, data } of changes) {
    if (offset >= content.length) continue;
    if (data) dataOf(data).copy(content, offset);
    else content.fill(0, offset);
  }
  return content;
}

/** The first way in which files that were read differ from what they must hold. */
export function differenceOf(found: ReadonlyMap<string, Buffer>, files: Files): string | undefined {
  const stranger = found.keys().find((path) => !Object.hasOwn(files, path));
  if (stranger !== undefined) return `has a file '${stranger}' that it must not have`;
  for (const [path, changes] of Object.entries(files)) {
    const [actual, expected] = [found.get(path), contentOf(changes)];
    if (actual === undefined) return `lacks the file '${path}'`;
    if (actual.length !== expected.length)
      return `has ${actual.length} bytes in '${path}', and must have ${expected.length}`;
    if (!actual.equals(expected))
      return `has other bytes in '${path}', from ${actual.findIndex((byte, at) => byte !== expected[at])} on`;
  }
  return undefined;
}
