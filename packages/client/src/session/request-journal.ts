/** Numbers the commands of requests, so that one that is sent twice takes effect once. */
import {
  closeSync,
  openSync,
  readFileSync,
  readSync,
  renameSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import {
  HoldfastError,
  isSessionId,
  LIMITS,
  newerFormat,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';

/** The session that replaces one that a shard has ended. */
export interface Successor {
  readonly session: SessionId;
  /** Lower sequence numbers were assigned before it began, and commands with them are stale. */
  readonly from: number;
}

/**
 * Which sequence numbers the requests in flight use. A request that the kernel sends again after a
 * restart of the mount daemon must use its old numbers, so that its effect is exactly-once.
 */
export interface RequestJournal {
  /** Whether another process continues the session after this one has ended. */
  readonly hasSuccessor: boolean;
  /** See Command.process; 0 for the first. It is above all numbers that earlier processes gave to requests. */
  readonly process: number;
  /** The first session, which all shards share. Undefined on the journal's first use. */
  readonly session: SessionId | undefined;
  /** The first session, and its latest successor with each shard. */
  readonly sessions: readonly SessionId[];
  /** The first number of each request that has one. */
  readonly outstanding: ReadonlyMap<number, number>;
  /** Remembers the first session. */
  begin(session: SessionId): void;
  /** The latest successor with a shard. Undefined while the first session goes on. */
  successor(shard: ShardId): Successor | undefined;
  /**
   * Records a new session with a shard, for requests that have no numbers yet. Throws ENOSPC, and
   * may then be called again.
   */
  succeed(shard: ShardId, session: SessionId): void;
  /**
   * Returns the first of a request's SEQUENCES_PER_REQUEST numbers, the same each time until
   * {@link done}. Throws OVERLOADED beyond REQUESTS_MAX.
   */
  reserve(requestId: number): number;
  /** Whether an earlier process began this request, so that it may already have taken effect. */
  isInherited(requestId: number): boolean;
  /** The request was answered. */
  done(requestId: number): void;
  /** Drops the inherited requests that will not be repeated, because they were answered. */
  resumed(isUnderWay: (requestId: number) => boolean): void;
  /** The sequence number below which all requests that `counts` selects have been answered. */
  answeredBelow(counts: (requestId: number) => boolean): number;
  close(): void;
}

/** Commands that one request may issue. */
export const SEQUENCES_PER_REQUEST = 8;
/** Requests that may have numbers at a time. */
export const REQUESTS_MAX = LIMITS.sessionRequestsMax / SEQUENCES_PER_REQUEST;

/** Numbers of requests in flight, in memory: for programs whose restart ends their requests too. */
export class MemoryJournal implements RequestJournal {
  readonly hasSuccessor = false;
  readonly process = 0;
  session: SessionId | undefined;
  readonly successors = new Map<ShardId, Successor>();
  #next = SEQUENCES_PER_REQUEST;
  /** Insertion order is number order, so the first value is the lowest outstanding. */
  readonly #outstanding = new Map<number, number>();
  readonly #inherited = new Set<number>();

  get sessions(): readonly SessionId[] {
    const later = [...this.successors.values()].map(({ session }) => session);
    return this.session === undefined ? later : [this.session, ...later];
  }

  get outstanding(): ReadonlyMap<number, number> {
    return this.#outstanding;
  }

  begin(session: SessionId): void {
    this.session = session;
  }

  successor(shard: ShardId): Successor | undefined {
    return this.successors.get(shard);
  }

  succeed(shard: ShardId, session: SessionId): void {
    this.successors.set(shard, { session, from: this.#next });
  }

  reserve(requestId: number): number {
    const known = this.#outstanding.get(requestId);
    if (known !== undefined) return known;
    if (this.#outstanding.size >= REQUESTS_MAX) {
      throw new HoldfastError('OVERLOADED', 'too many changes of this mount are in flight');
    }
    const base = this.#next;
    this.#next += SEQUENCES_PER_REQUEST;
    this.#outstanding.set(requestId, base);
    return base;
  }

  isInherited(requestId: number): boolean {
    return this.#inherited.has(requestId);
  }

  done(requestId: number): void {
    this.#outstanding.delete(requestId);
    this.#inherited.delete(requestId);
  }

  /** The inherited requests that will not be repeated. */
  settled(isUnderWay: (requestId: number) => boolean): readonly number[] {
    return [...this.#inherited].filter((requestId) => !isUnderWay(requestId));
  }

  resumed(isUnderWay: (requestId: number) => boolean): void {
    for (const requestId of this.settled(isUnderWay)) this.done(requestId);
  }

  answeredBelow(counts: (requestId: number) => boolean): number {
    for (const [requestId, base] of this.#outstanding) if (counts(requestId)) return base;
    return this.#next;
  }

  /** Restores the state that a file journal has read. */
  restore(
    session: SessionId,
    next: number,
    outstanding: readonly (readonly [number, number])[],
  ): void {
    this.session = session;
    // A process killed before its first request has reserved no numbers, and 0 is not a valid one.
    this.#next = Math.max(next, SEQUENCES_PER_REQUEST);
    for (const [id, base] of [...outstanding].sort((a, b) => a[1] - b[1])) {
      this.#outstanding.set(id, base);
      this.#inherited.add(id);
    }
  }

  close(): void {}
}

/*
 * File layout, little endian; a record is written by one pwrite and the page cache outlives a
 * killed process (the file need not outlive the host: a rebooted host has a new mount).
 *
 * | offset          | bytes | what                                              |
 * | 0               | 8     | magic "HFJRNL02"                                  |
 * | 8               | 16    | session id, hexadecimal text                      |
 * | 24              | 8     | a number above every sequence number handed out   |
 * | 32              | 8     | that number again                                 |
 * | 40              | 4     | exclusive or of the CRC-32s of session and slots  |
 * | 44              | 4     | the same before the last change of a slot         |
 * | 64 + 16 * slot  | 8     | request id, 0: slot free                          |
 * | 72 + 16 * slot  | 8     | first sequence number                             |
 *
 * With a wrong number, a shard would take a new command for one that it has answered.
 * A journal from before feature level 3 has zeros in bytes 32 to 47, and so no checksums.
 */
const MAGIC = 'HFJRNL02';
const HEADER_BYTES = 48;
const SLOTS = REQUESTS_MAX;
const SLOTS_OFFSET = 64;
const SLOT_BYTES = 16;
/** Sequence numbers reserved at once, so that the header is seldom written. */
const RESERVE = 1024 * SEQUENCES_PER_REQUEST;

/** A journal in a file (best on tmpfs), for the mount daemon. */
export class FileJournal implements RequestJournal {
  readonly hasSuccessor = true;
  readonly process: number;
  readonly #memory = new MemoryJournal();
  readonly #descriptor: number;
  readonly #slots = new Map<number, number>();
  readonly #free: number[] = [];
  readonly #scratch = Buffer.alloc(SLOT_BYTES);
  /** The file with each shard's successor session. It is JSON, and replaced as a whole. */
  readonly #successorsPath: string;
  #reservedUpTo = 0;
  /** The CRC-32 of each slot in use, and the exclusive or of all of them. */
  readonly #checksums = new Map<number, number>();
  #slotsChecksum = 0;

  /** Opens or creates `<directory>/requests`. Throws CORRUPT if that is not a sound journal, and NEWER_FORMAT. */
  constructor(directory: string) {
    const path = join(directory, 'requests');
    this.#successorsPath = join(directory, 'successors');
    this.#descriptor = openSync(path, 'a+', 0o600);
    closeSync(this.#descriptor);
    this.#descriptor = openSync(path, 'r+', 0o600);
    for (let slot = SLOTS - 1; slot >= 0; slot--) this.#free.push(slot);
    this.#load(path);
    // Opening a session takes a number, so each process that sends anything leaves a higher one.
    this.process = this.#reservedUpTo;
  }

  get session(): SessionId | undefined {
    return this.#memory.session;
  }

  get sessions(): readonly SessionId[] {
    return this.#memory.sessions;
  }

  get outstanding(): ReadonlyMap<number, number> {
    return this.#memory.outstanding;
  }

  begin(session: SessionId): void {
    this.#memory.begin(session);
    this.#writeHeader();
  }

  successor(shard: ShardId): Successor | undefined {
    return this.#memory.successor(shard);
  }

  succeed(shard: ShardId, session: SessionId): void {
    this.#memory.succeed(shard, session);
    const text = JSON.stringify([...this.#memory.successors]);
    try {
      writeFileSync(`${this.#successorsPath}.new`, text, { mode: 0o600 });
      renameSync(`${this.#successorsPath}.new`, this.#successorsPath);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ENOSPC') throw cause;
      const message = `no space for ${this.#successorsPath}; free some of that disk`;
      throw new HoldfastError('ENOSPC', message, { cause });
    }
  }

  reserve(requestId: number): number {
    const base = this.#memory.reserve(requestId);
    if (this.#slots.has(requestId)) return base;
    if (base + SEQUENCES_PER_REQUEST > this.#reservedUpTo) {
      this.#reservedUpTo = base + RESERVE;
      this.#writeHeader();
    }
    if (requestId < 0) return base; // the client's own: it ends with the process
    const slot = this.#free.pop();
    if (slot === undefined)
      throw new HoldfastError('INTERNAL', 'no free slot in the request journal');
    this.#slots.set(requestId, slot);
    this.#writeSlot(slot, requestId, base);
    return base;
  }

  done(requestId: number): void {
    this.#memory.done(requestId);
    const slot = this.#slots.get(requestId);
    if (slot === undefined) return;
    this.#slots.delete(requestId);
    this.#free.push(slot);
    this.#writeSlot(slot, 0, 0);
  }

  isInherited(requestId: number): boolean {
    return this.#memory.isInherited(requestId);
  }

  resumed(isUnderWay: (requestId: number) => boolean): void {
    for (const requestId of this.#memory.settled(isUnderWay)) this.done(requestId);
  }

  answeredBelow(counts: (requestId: number) => boolean): number {
    return this.#memory.answeredBelow(counts);
  }

  close(): void {
    closeSync(this.#descriptor);
  }

  /** `slotsBefore` is the checksum of the slots as they are in the file, while one is about to change. */
  #writeHeader(slotsBefore = this.#slotsChecksum): void {
    const header = Buffer.alloc(HEADER_BYTES);
    header.write(MAGIC, 0, 'latin1');
    header.write(this.#memory.session ?? '', 8, 'latin1');
    header.writeBigUInt64LE(BigInt(this.#reservedUpTo), 24);
    header.writeBigUInt64LE(BigInt(this.#reservedUpTo), 32);
    const ofSession = crc32(header.subarray(8, 24));
    header.writeInt32LE(ofSession ^ this.#slotsChecksum, 40);
    header.writeInt32LE(ofSession ^ slotsBefore, 44);
    writeSync(this.#descriptor, header, 0, header.length, 0);
  }

  #writeSlot(slot: number, requestId: number, base: number): void {
    this.#scratch.writeBigUInt64LE(BigInt(requestId), 0);
    this.#scratch.writeBigUInt64LE(BigInt(base), 8);
    const before = this.#slotsChecksum;
    this.#count(slot, requestId === 0 ? 0 : crc32(this.#scratch));
    this.#writeHeader(before);
    writeSync(this.#descriptor, this.#scratch, 0, SLOT_BYTES, SLOTS_OFFSET + slot * SLOT_BYTES);
  }

  #count(slot: number, checksum: number): void {
    this.#slotsChecksum ^= (this.#checksums.get(slot) ?? 0) ^ checksum;
    this.#checksums.set(slot, checksum);
  }

  #load(path: string): void {
    const bytes = Buffer.alloc(SLOTS_OFFSET + SLOTS * SLOT_BYTES);
    const length = readSync(this.#descriptor, bytes, 0, bytes.length, 0);
    if (length === 0) return;
    const session = bytes.toString('latin1', 8, 24);
    const magic = bytes.toString('latin1', 0, 8);
    if (/^HFJRNL\d\d$/.test(magic) && magic > MAGIC) throw newerFormat(path);
    if (magic !== MAGIC || !isSessionId(session)) {
      throw new HoldfastError(
        'CORRUPT',
        `${path} is not a request journal; remove it while nothing is mounted`,
      );
    }
    const [reserved, again] = [
      Number(bytes.readBigUInt64LE(24)),
      Number(bytes.readBigUInt64LE(32)),
    ];
    this.#reservedUpTo = Math.max(reserved, again);
    const outstanding: [number, number][] = [];
    for (let slot = 0; slot < SLOTS; slot++) {
      const record = bytes.subarray(SLOTS_OFFSET + slot * SLOT_BYTES).subarray(0, SLOT_BYTES);
      const id = Number(record.readBigUInt64LE());
      if (id === 0) continue;
      outstanding.push([id, Number(record.readBigUInt64LE(8))]);
      this.#count(slot, crc32(record));
      this.#slots.set(id, slot);
      this.#free.splice(this.#free.indexOf(slot), 1);
    }
    const checksum = crc32(bytes.subarray(8, 24)) ^ this.#slotsChecksum;
    const isSound = again === 0 || [40, 44].some((at) => bytes.readInt32LE(at) === checksum);
    if (!isSound || !Number.isSafeInteger(2 * this.#reservedUpTo))
      throw new HoldfastError(
        'CORRUPT',
        `${path} is damaged; test this host's memory, and mount again`,
      );
    this.#memory.restore(session, this.#reservedUpTo, outstanding);
    this.#loadSuccessors();
  }

  #loadSuccessors(): void {
    let text: string;
    try {
      text = readFileSync(this.#successorsPath, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return;
      throw error;
    }
    try {
      for (const [shard, successor] of JSON.parse(text) as [ShardId, Successor][])
        this.#memory.successors.set(shard, successor);
    } catch (cause) {
      const message = `${this.#successorsPath} is damaged; unmount and mount again`;
      throw new HoldfastError('CORRUPT', message, { cause });
    }
  }
}
