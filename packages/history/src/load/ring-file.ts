/** The file with the rings of one host or volume. See docs/internals/formats.md. */
import { type FileHandle, open, writeFile } from 'node:fs/promises';
import { crc32 } from 'node:zlib';
import { type Amounts, HOST_COLUMNS, VOLUME_COLUMNS } from './amounts.ts';
import type { SlotRange, Tier } from './tiers.ts';

const MAGIC = 'HFHR';
const VERSION = 1;
const HEADER_BYTES = 512;
const SLOT_HEAD_BYTES = 8;

/** Whose load it is. */
export type RingSubject = `host/${string}` | `volume/${string}`;

/** Rows by the number of their slot. A slot without reports has none. */
export type Slots = Map<number, Amounts>;

/** The length of the subject's rows. */
export function columnsOf(subject: RingSubject): number {
  return subject.startsWith('host/') ? HOST_COLUMNS : VOLUME_COLUMNS;
}

function headerOf(subject: RingSubject): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.write(MAGIC, 0, 'latin1');
  header.writeUInt32LE(VERSION, 8);
  header.writeUInt16LE(header.write(subject, 14), 12);
  header.writeUInt32LE(crc32(header.subarray(8)), 4);
  return header;
}

/** Makes a file whose slots are all empty, in place of any other. Empty slots take no space. */
export async function createRingFile(path: string, subject: RingSubject): Promise<void> {
  await writeFile(path, headerOf(subject), { mode: 0o600 });
}

/** Whose file it is; undefined if its header is damaged or of another version. Throws what the file system does. */
export async function subjectOfFile(path: string): Promise<RingSubject | undefined> {
  await using file = await open(path);
  const header = Buffer.alloc(HEADER_BYTES);
  await file.read(header, 0, HEADER_BYTES, 0);
  const subject = header.toString('utf8', 14, 14 + header.readUInt16LE(12)) as RingSubject;
  return header.equals(headerOf(subject)) ? subject : undefined;
}

/** An open file. Nothing is flushed: a slot that a crash has torn fails its checksum, and is a gap. */
export class RingFile implements AsyncDisposable {
  readonly #file: FileHandle;
  readonly #columns: number;
  readonly #slotBytes: number;

  private constructor(file: FileHandle, columns: number) {
    this.#file = file;
    this.#columns = columns;
    this.#slotBytes = SLOT_HEAD_BYTES + 4 * columns;
  }

  /** Throws what the file system does, as all methods do. */
  static async open(path: string, subject: RingSubject, flags: 'r' | 'r+'): Promise<RingFile> {
    return new RingFile(await open(path, flags), columnsOf(subject));
  }

  /** The sound slots in a range, which has no more slots than the tier. */
  async read(tier: Tier, { first, last }: SlotRange): Promise<Slots> {
    const slots: Slots = new Map();
    for (let from = first; from <= last;) {
      const count = Math.min(last - from + 1, tier.slots - (from % tier.slots));
      const bytes = Buffer.alloc(count * this.#slotBytes);
      await this.#file.read(bytes, 0, bytes.length, this.#offsetOf(tier, from));
      for (let at = 0; at < bytes.length; at += this.#slotBytes, from++) {
        // Another number is that of an earlier turn of the ring.
        if (bytes.readUInt32LE(at + 4) !== from) continue;
        const amounts = this.#decode(bytes.subarray(at, at + this.#slotBytes));
        if (amounts !== undefined) slots.set(from, amounts);
      }
    }
    return slots;
  }

  /** Writes slots, neighbours together. */
  async write(tier: Tier, slots: Slots): Promise<void> {
    let run: Buffer[] = [];
    for (const [slot, amounts] of [...slots].sort(([a], [b]) => a - b)) {
      run.push(this.#encode(slot, amounts));
      if (slots.has(slot + 1) && (slot + 1) % tier.slots !== 0) continue;
      await this.#file.writev(run, this.#offsetOf(tier, slot - run.length + 1));
      run = [];
    }
  }

  #offsetOf(tier: Tier, slot: number): number {
    return HEADER_BYTES + (tier.before + (slot % tier.slots)) * this.#slotBytes;
  }

  #encode(slot: number, amounts: Amounts): Buffer {
    const bytes = Buffer.alloc(this.#slotBytes);
    bytes.writeUInt32LE(slot, 4);
    for (const [column, amount] of amounts.entries())
      bytes.writeFloatLE(amount, SLOT_HEAD_BYTES + 4 * column);
    bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0);
    return bytes;
  }

  #decode(bytes: Buffer): Amounts | undefined {
    if (bytes.readUInt32LE(0) !== crc32(bytes.subarray(4))) return undefined;
    const amounts: number[] = [];
    for (let column = 0; column < this.#columns; column++)
      amounts.push(bytes.readFloatLE(SLOT_HEAD_BYTES + 4 * column));
    return amounts;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file.close();
  }
}
