/** Puts keys together from numbers and bytes. keys.ts says which keys there are. */
import type { VolumeNumber } from '@holdfast/protocol';
import { RecordKey } from './key-text.ts';

/** Widths in bytes of the numbers in keys. */
export const WIDTH = { volume: 3, inode: 5, region: 5, blob: 6, number: 7 } as const;

/** Writes a number into `width` bytes from `at`. */
export function putNumber(key: Uint8Array, at: number, width: number, value: number): void {
  let rest = value;
  for (let index = at + width - 1; index >= at; index--) {
    key[index] = rest & 0xff;
    rest = Math.floor(rest / 256);
  }
}

/** The number that `width` bytes from `at` hold. */
export function numberIn(key: Uint8Array, at: number, width: number): number {
  let value = 0;
  for (let index = at; index < at + width; index++) value = value * 256 + (key[index] ?? 0);
  return value;
}

/** Parts of a key: [width, value] of numbers, bytes, or latin1 text. */
export type KeyPart = readonly [number, number] | Uint8Array | string;

/** Builds a key of the given kind by concatenating its parts. */
export function keyOf(
  volume: VolumeNumber,
  kind: number,
  ...parts: readonly KeyPart[]
): Uint8Array {
  let length = WIDTH.volume + 1;
  for (const part of parts) length += isNumber(part) ? part[0] : part.length;
  const key = new RecordKey(length);
  putNumber(key, 0, WIDTH.volume, volume);
  key[WIDTH.volume] = kind;
  let at = WIDTH.volume + 1;
  for (const part of parts) {
    if (isNumber(part)) {
      putNumber(key, at, part[0], part[1]);
      at += part[0];
    } else if (typeof part === 'string') {
      for (let index = 0; index < part.length; index++) key[at++] = part.charCodeAt(index);
    } else {
      key.set(part, at);
      at += part.length;
    }
  }
  return key;
}

function isNumber(part: KeyPart): part is readonly [number, number] {
  return Array.isArray(part);
}

/** Cached keys per kind. A full cache is cleared. */
const REMEMBERED_MAX = 512;

/** Memoizes `make`, because building a key costs more than reading its record. */
export function remembered<Id>(
  make: (volume: VolumeNumber, id: Id) => Uint8Array,
): (volume: VolumeNumber, id: Id) => Uint8Array {
  const keys = new Map<Id, { readonly volume: VolumeNumber; readonly key: Uint8Array }>();
  return (volume, id) => {
    const known = keys.get(id);
    if (known?.volume === volume) return known.key;
    if (keys.size >= REMEMBERED_MAX) keys.clear();
    const key = make(volume, id);
    keys.set(id, { volume, key });
    return key;
  };
}
