/*
 * How far each log was acknowledged. Without this, a damaged last entry would look like a write that a crash has interrupted.
 * A log has one slot in a file of its own, which is written after the entries are durable, so it may lag but is never ahead.
 * Numbers are little-endian.
 *
 * | offset | bytes | what                                                                   |
 * | 0      | 4     | CRC-32 of the JSON of `[shard, session, epoch]`, followed by [4, 16)   |
 * | 4      | 6     | number of the log on this peer                                         |
 * | 10     | 6     | position of its last durable entry                                     |
 */
import { crc32 } from 'node:zlib';
import type { IntentDisk } from './disk.ts';
import type { KeptLog } from './kept-log.ts';

const SLOT_BYTES = 16;

/** Owns the slots. */
export class LogEnds {
  readonly #disk: IntentDisk;
  readonly #slots = new Map<KeptLog, { readonly at: number; readonly seed: number }>();
  readonly #free: number[] = [];
  readonly #slot = Buffer.alloc(SLOT_BYTES);
  #end = 0;

  /** Tells the logs that a restart has found how far they must reach. Throws the disk's errors. */
  constructor(disk: IntentDisk, logs: readonly KeptLog[]) {
    this.#disk = disk;
    const numbered = new Map(logs.map((log) => [log.number, log]));
    const bytes = disk.readEnds();
    for (; this.#end + SLOT_BYTES <= bytes.length; this.#end += SLOT_BYTES) {
      const slot = bytes.subarray(this.#end, this.#end + SLOT_BYTES);
      const log = numbered.get(slot.readUIntLE(4, 6));
      if (log !== undefined && slot.readUInt32LE(0) === crc32(slot.subarray(4), seedOf(log))) {
        log.acknowledged = Math.max(log.acknowledged, slot.readUIntLE(10, 6));
        this.#slots.set(log, { at: this.#end, seed: seedOf(log) });
      } else this.#free.push(this.#end);
    }
  }

  /** A log's entries are durable up to a position. Throws the disk's errors. */
  record(log: KeptLog, index: number): void {
    const { at, seed } = this.#slots.getOrInsertComputed(log, () => ({
      at: this.#free.pop() ?? this.#grow(),
      seed: seedOf(log),
    }));
    this.#slot.writeUIntLE(log.number, 4, 6);
    this.#slot.writeUIntLE(index, 10, 6);
    this.#slot.writeUInt32LE(crc32(this.#slot.subarray(4), seed), 0);
    this.#disk.writeEnd(at, this.#slot);
  }

  #grow(): number {
    this.#end += SLOT_BYTES;
    return this.#end - SLOT_BYTES;
  }

  /** Nobody asks for a log any more. */
  release(log: KeptLog): void {
    const slot = this.#slots.get(log);
    if (slot !== undefined) this.#free.push(slot.at);
    this.#slots.delete(log);
  }
}

function seedOf({ id }: KeptLog): number {
  return crc32(JSON.stringify([id.shard, id.session, id.epoch]));
}
