/** Hands the originals of mapped pages to the next daemon: the kernel keeps the pages meanwhile. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import { HoldfastError } from '@holdfast/protocol';
import type { FileOriginals } from './mapped-pages.ts';
import { STATE_FILE } from './restart.ts';

const CHECKSUM_BYTES = 4;

/** Throws what the file system does, such as ENOSPC. */
export function saveOriginals(directory: string, files: readonly FileOriginals[]): void {
  if (files.length === 0) return;
  const bytes = Buffer.concat([Buffer.alloc(CHECKSUM_BYTES), serialize(files)]);
  bytes.writeUInt32LE(crc32(bytes.subarray(CHECKSUM_BYTES)));
  writeFileSync(join(directory, STATE_FILE.originals), bytes, { mode: 0o600 });
}

/** What was saved, once: for a later daemon it would be out of date. Throws CORRUPT. */
export function takeOriginals(directory: string): readonly FileOriginals[] {
  const path = join(directory, STATE_FILE.originals);
  if (!existsSync(path)) return [];
  const bytes = readFileSync(path);
  rmSync(path);
  const body = bytes.subarray(CHECKSUM_BYTES);
  if (body.length === 0 || crc32(body) !== bytes.readUInt32LE())
    throw new HoldfastError('CORRUPT', `${path} is damaged`);
  return deserialize(body) as FileOriginals[];
}
