/**
 * Finds damage in the tables of a LevelDB before LevelDB works with them. It writes a checksum behind each
 * block of a table, and does not look at it when it reads: a flipped bit then ends the whole process (by an
 * assertion), or hides records (in the filter of a table, which says what is not there).
 */

import { dirname, join } from 'node:path';
import { unlessBadSector } from '../bad-sector.ts';
import { readWholeFile } from '../whole-file.ts';
import { storedChecksum } from './crc32c.ts';
import { tablesOf } from './manifest.ts';
import { unpackSnappy } from './snappy.ts';
import { VarintReader } from './varints.ts';

/** Of LevelDB's table format (doc/table_format.md). */
const FOOTER_BYTES = 48;
const PACKED = 1;
/** What a table ends with. No checksum covers it. */
const MAGIC = Buffer.from('57fb808b247547db', 'hex');

/** Bytes that are checked without a rest. */
const REST_BYTES = 1 << 20;

/** Awaited now and then, with the bytes that were checked since. */
type Rest = (bytes: number) => Promise<void>;

/** Where a block lies in a table. */
interface Place {
  readonly offset: number;
  readonly length: number;
}

/**
 * Reads all tables of the database at `path`, which may be in use. Answers what is damaged, in words;
 * undefined when nothing is, or when there is no database.
 */
export async function findDamagedTable(
  path: string,
  rest: Rest = () => Promise.resolve(),
): Promise<string | undefined> {
  for (const [number, size] of await tablesOf(path)) {
    const name = tableName(number);
    const table = await readTable(join(path, name));
    // Merged into others meanwhile; LevelDB itself sees when one is missing.
    if (table === undefined) continue;
    const isOther = table.length !== size;
    const offset = isOther ? Math.min(table.length, size) : await damageIn(table, rest);
    if (offset !== undefined) return `corruption in ${join(path, name)}, at ${offset}`;
  }
  return undefined;
}

/** The file of a table. */
export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.ldb`;
}

/** A table's bytes: undefined when it is not there, none when it has a bad sector. Throws DISK_FAILED. */
export async function readTable(path: string): Promise<Buffer | undefined> {
  try {
    const table = await unlessBadSector(() => readWholeFile(path), join(dirname(path), 'CURRENT'));
    return table === 'bad-sector' ? Buffer.alloc(0) : table;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Where the first damaged block begins; undefined: none is. */
export async function damageIn(
  table: Buffer,
  rest: Rest = () => Promise.resolve(),
): Promise<number | undefined> {
  let at = table.length;
  if (!table.subarray(-MAGIC.length).equals(MAGIC)) return at;
  let sinceRest = 0;
  try {
    for (const { offset, length } of blocksOf(table)) {
      at = offset;
      const end = offset + length + 1;
      if (storedChecksum(table, offset, end) !== table.readUInt32LE(end)) return at;
      sinceRest += length;
      if (sinceRest < REST_BYTES) continue;
      await rest(sinceRest);
      sinceRest = 0;
    }
  } catch (error) {
    if (error instanceof RangeError) return at;
    throw error;
  }
  await rest(sinceRest);
  return undefined;
}

/** All blocks. Those that name others come before them, so that they can be checked before they are used. */
function* blocksOf(table: Buffer): Generator<Place> {
  const footer = new VarintReader(table.subarray(-FOOTER_BYTES));
  for (const directory of [place(footer), place(footer)]) {
    yield directory;
    yield* placesIn(table, directory);
  }
}

function place(fields: VarintReader): Place {
  return { offset: fields.number(), length: fields.number() };
}

/** What a block of places names: pairs of a shortened key and a place, and at the end where keys are whole. */
function* placesIn(table: Buffer, { offset, length }: Place): Generator<Place> {
  const stored = table.subarray(offset, offset + length);
  const isPacked = table[offset + length] === PACKED;
  const block = Buffer.from(isPacked ? unpackSnappy(stored) : stored);
  const wholeKeys = block.readUInt32LE(block.length - 4);
  const entries = new VarintReader(block.subarray(0, block.length - 4 * (1 + wholeKeys)));
  while (!entries.isAtEnd) {
    entries.number();
    const keyBytes = entries.number();
    const placeBytes = entries.number();
    entries.take(keyBytes);
    yield place(new VarintReader(entries.take(placeBytes)));
  }
}
