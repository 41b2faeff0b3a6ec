/** Finds and damages the bytes of files in peers' segment files. */
import { closeSync, openSync, readdirSync, readFileSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { decodeHead, recordSize } from '../../packages/chunk-store/src/record.ts';

/** Segments are allocated ahead; most tests write less than this. */
const SEARCHED_BYTES = 48 * 2 ** 20;

/** The segment files of a data directory. */
export function segmentsOf(dataDirectory: string): string[] {
  const directory = join(dataDirectory, 'chunks');
  return readdirSync(directory)
    .filter((name) => name.startsWith('segment-'))
    .map((name) => join(directory, name));
}

/** Where 32 bytes of a file's random content, from an offset on, are stored. */
export function placesOf(
  dataDirectory: string,
  content: Buffer,
  offset = 0,
): { file: string; at: number }[] {
  const wanted = content.subarray(offset, offset + 32);
  const buffer = Buffer.allocUnsafe(SEARCHED_BYTES);
  return segmentsOf(dataDirectory).flatMap((file) => {
    const descriptor = openSync(file, 'r');
    const start = buffer.subarray(0, readSync(descriptor, buffer, 0, SEARCHED_BYTES, 0));
    closeSync(descriptor);
    const bytes = start.subarray(-4_096).some(Boolean) ? readFileSync(file) : start;
    const places = [];
    for (let at = bytes.indexOf(wanted); at >= 0; at = bytes.indexOf(wanted, at + 1))
      places.push({ file, at });
    return places;
  });
}

/** Overwrites those bytes in a data directory. Throws if they are not there. */
export function damage(dataDirectory: string, content: Buffer, offset = 0): void {
  const places = placesOf(dataDirectory, content, offset);
  if (places.length === 0) throw new Error(`${dataDirectory} does not have the bytes to damage`);
  for (const { file, at } of places) {
    const descriptor = openSync(file, 'r+');
    writeSync(descriptor, Buffer.alloc(32, 'rot'), 0, 32, at);
    closeSync(descriptor);
  }
}

/** Overwrites the heads of all plain copies of a stopped peer: also of those that parts have replaced, and that wait for compaction. */
export function eraseCopies(dataDirectory: string): void {
  const head = Buffer.alloc(512);
  for (const file of segmentsOf(dataDirectory)) {
    const descriptor = openSync(file, 'r+');
    for (let at = 0; readSync(descriptor, head, 0, head.length, at) === head.length;) {
      const found = decodeHead(head);
      if (found === undefined) break;
      if (found.kind === 'chunk' && !found.part)
        writeSync(descriptor, Buffer.alloc(512), 0, 512, at);
      at += recordSize(found);
    }
    closeSync(descriptor);
  }
}
