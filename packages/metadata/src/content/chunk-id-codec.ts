/**
 * A chunk's id as the 16 bytes that are stored of it. A region of a database's file has hundreds of ids,
 * mostly the same ones as its neighbours. So both forms of recent ids are kept in a table.
 */
import { type ChunkId, HoldfastError } from '@holdfast/protocol';

/** Bytes of a stored id. */
export const CHUNK_ID_BYTES = 16;
/** Ids in the table. An id's slot is given by its last two bytes, which its writer counts up. */
const SLOTS = 16_384;
const HEX_ID = /^[0-9a-f]{32}$/;
const DIGIT_0 = 0x30;
const LETTER_A = 0x61;

const texts = Array.from<ChunkId | undefined>({ length: SLOTS });
const table = Buffer.alloc(SLOTS * CHUNK_ID_BYTES);
const tableView = new DataView(table.buffer, table.byteOffset, table.length);

/** Writes an id at an offset. Throws INTERNAL when it is malformed. */
export function setChunkId(view: DataView, at: number, chunk: ChunkId): void {
  const slot = lastTwoBytesOf(chunk) % SLOTS;
  const start = slot * CHUNK_ID_BYTES;
  if (texts[slot] !== chunk) {
    // Do not use `isChunkId`: an id that was read must pass whether or not it is still in the
    // table, or replicas would differ.
    if (!HEX_ID.test(chunk)) throw new HoldfastError('INTERNAL', `malformed chunk id '${chunk}'`);
    table.write(chunk, start, CHUNK_ID_BYTES, 'hex');
    texts[slot] = chunk;
  }
  for (let word = 0; word < CHUNK_ID_BYTES; word += 4)
    view.setInt32(at + word, tableView.getInt32(start + word));
}

/** The id at an offset. Throws RangeError when the bytes end too early. */
export function getChunkId(view: DataView, at: number): ChunkId {
  const slot = view.getUint16(at + CHUNK_ID_BYTES - 2) % SLOTS;
  const start = slot * CHUNK_ID_BYTES;
  for (let word = 0; word < CHUNK_ID_BYTES; word += 4) {
    const value = view.getInt32(at + word);
    if (value === tableView.getInt32(start + word)) continue;
    tableView.setInt32(start + word, value);
    texts[slot] = undefined;
  }
  texts[slot] ??= table.toString('hex', start, start + CHUNK_ID_BYTES) as ChunkId;
  return texts[slot];
}

/** For so few digits, `parseInt` costs several times as much. */
function lastTwoBytesOf(chunk: ChunkId): number {
  let value = 0;
  for (let index = chunk.length - 4; index < chunk.length; index++) {
    const code = chunk.charCodeAt(index);
    value = 16 * value + (code < LETTER_A ? code - DIGIT_0 : code - LETTER_A + 10);
  }
  return value;
}
