/** Reads the manifest of a LevelDB database: which tables belong to it. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readWholeFile } from '../whole-file.ts';
import { storedChecksum } from './crc32c.ts';
import { VarintReader } from './varints.ts';

/** Of LevelDB's log format (doc/log_format.md), in which manifests are written. */
const BLOCK_BYTES = 32_768;
const HEAD_BYTES = 7;
const [FULL, FIRST, LAST] = [1, 2, 4];

/** What an edit may say, by its tag (db/version_edit.cc). */
const TAG = {
  comparator: 1,
  compactPointer: 5,
  deletedFile: 6,
  newFile: 7,
} as const;

/** The manifest that the database at `path` goes by. */
export async function readManifest(path: string): Promise<{ name: string; bytes: Buffer }> {
  const name = (await readFile(join(path, 'CURRENT'), 'utf8')).trim();
  return { name, bytes: await readWholeFile(join(path, name)) };
}

/**
 * Numbers and sizes of the tables that belong to the database at `path`: others may lie there, unfinished
 * since a crash. A damaged manifest is read up to the damage, since LevelDB itself refuses it.
 */
export async function tablesOf(path: string): Promise<ReadonlyMap<number, number>> {
  const tables = new Map<number, number>();
  try {
    const { bytes } = await readManifest(path);
    for (const edit of records(bytes)) follow(edit, tables);
  } catch (error) {
    const isDamaged = error instanceof RangeError;
    if (!isDamaged && (error as NodeJS.ErrnoException).code === undefined) throw error;
  }
  return tables;
}

/** As {@link tablesOf}, of a manifest. Throws RangeError when it is damaged. */
export function tablesIn(manifest: Buffer): ReadonlyMap<number, number> {
  const tables = new Map<number, number>();
  for (const edit of records(manifest)) follow(edit, tables);
  return tables;
}

function* records(file: Buffer): Generator<Uint8Array> {
  let parts: Uint8Array[] = [];
  for (let at = 0; at + HEAD_BYTES <= file.length;) {
    const left = BLOCK_BYTES - (at % BLOCK_BYTES);
    if (left < HEAD_BYTES) {
      at += left;
      continue;
    }
    const end = at + HEAD_BYTES + file.readUInt16LE(at + 4);
    const kind = file[at + 6]!;
    if (end > file.length || storedChecksum(file, at + 6, end) !== file.readUInt32LE(at))
      throw new RangeError('a record is damaged or cut off');
    if (kind === FULL || kind === FIRST) parts = [];
    parts.push(file.subarray(at + HEAD_BYTES, end));
    if (kind === FULL || kind === LAST) yield Buffer.concat(parts);
    at = end;
  }
}

function follow(edit: Uint8Array, tables: Map<number, number>): void {
  const fields = new VarintReader(edit);
  const skipText = (): unknown => fields.take(fields.number());
  while (!fields.isAtEnd) {
    const tag = fields.number();
    if (tag === TAG.comparator) skipText();
    else if (tag === TAG.compactPointer) {
      fields.number();
      skipText();
    } else if (tag === TAG.deletedFile) {
      fields.number();
      tables.delete(fields.number());
    } else if (tag === TAG.newFile) {
      fields.number();
      tables.set(fields.number(), fields.number());
      skipText();
      skipText();
    } else fields.number();
  }
}
