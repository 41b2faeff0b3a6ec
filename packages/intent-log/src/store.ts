/** The intent logs of one peer. All calls block. */
import type { IntentLogId, SessionId, ShardId } from '@holdfast/protocol';
import { HoldfastError } from '@holdfast/protocol/errors';
import type { IntentDisk } from './disk.ts';
import { LogEnds } from './ends.ts';
import { FRAME_BYTES_MAX, FRAME_HEAD_BYTES, isSound, positionOf } from './frame.ts';
import { type EntryPlace, KeptLog } from './kept-log.ts';
import { putRecord, RECORD_HEAD_BYTES, recordBytes } from './record.ts';
import { recoverLogs } from './recovery.ts';
import { inBlocks, type SegmentNeeds, Segments } from './segments.ts';

/** Bytes of a segment. The headings of all logs, and the most that is written at once, fit into one. */
const SEGMENT_BYTES = 8 * 2 ** 20;
/** Logs of one peer. */
const LOGS_MAX = 8_192;
/** Logs of one owner on a peer. A mount has one or two for each shard, and a cluster has at most 64 shards. */
const OWNER_LOGS_MAX = 256;
/** Bytes of one log: more than a mount lets wait, and little enough to be replayed in one entry of Raft. */
const LOG_BYTES_MAX = 7 * 2 ** 20;
/** Bytes of entries in one answer, above which the next ones are left to the next question. */
const TAKEN_BYTES = 2 ** 21;

/** An entry of an intent log, with its position. */
export interface TakenIntent {
  readonly index: number;
  /** Empty if it is damaged or missing. It is then the last. */
  readonly intent: Uint8Array;
}

/** Who writes to a log. */
export interface LogWriter {
  /** The oldest entry that was not acknowledged yet is durable. */
  durable(): void;
  /** The log takes nothing more from this writer. It may be called more than once. */
  refused(): void;
}

/** What {@link IntentStore} works with. */
export interface IntentStoreOptions {
  readonly disk: IntentDisk;
  /** Bytes of the disk that a new segment must leave free. Default: 0. */
  readonly reserveBytes?: number;
  /** Smaller in tests. Entries may then have a quarter of it. */
  readonly segmentBytes?: number;
  /** Entries could not be written. Their logs are sealed. */
  readonly onFailure?: (error: unknown) => void;
}

/** A record in the buffer. */
interface Queued {
  readonly log: KeptLog;
  readonly start: number;
  readonly bytes: number;
  readonly index: number;
  readonly settled: number;
}

/** Records that are written together. */
class Block {
  readonly buffer: Buffer;
  readonly records: Queued[] = [];
  readonly #counts = new Map<KeptLog, number>();
  end = 0;

  constructor(bytes: number) {
    this.buffer = Buffer.allocUnsafeSlow(inBlocks(bytes));
  }

  add(log: KeptLog, frame: Buffer): void {
    const { index, settled } = positionOf(frame);
    const earlier = this.#counts.get(log) ?? 0;
    this.#counts.set(log, earlier + 1);
    this.records.push({ log, start: this.end, bytes: frame.length, index, settled });
    this.end = putRecord(this.buffer, { at: this.end, log: log.number, earlier, frame });
  }

  clear(): void {
    this.records.length = 0;
    this.#counts.clear();
    this.end = 0;
  }
}

/**
 * All logs share their segments, so one flush serves all entries that have arrived meanwhile. Each segment begins with the
 * headings of all logs, and is reused when no log needs any of its records.
 */
export class IntentStore {
  readonly #options: IntentStoreOptions;
  readonly #segments: Segments;
  readonly #ends: LogEnds;
  /** By shard and session, and then by epoch. */
  readonly #sessions = new Map<string, Map<number, KeptLog>>();
  readonly #writers = new Map<KeptLog, LogWriter>();
  readonly #queued: Block;
  #nextNumber: number;

  /** Reads what is on the disk, and writes nothing yet. Throws the disk's errors. */
  constructor(options: IntentStoreOptions) {
    const { disk, reserveBytes = 0, segmentBytes = SEGMENT_BYTES } = options;
    this.#options = options;
    this.#queued = new Block(recordBytes(Math.min(FRAME_BYTES_MAX, segmentBytes / 4)));
    const { logs, nextNumber, cut } = recoverLogs(disk, segmentBytes);
    this.#segments = new Segments({ disk, reserveBytes, segmentBytes, cut });
    this.#ends = new LogEnds(disk, logs);
    this.#nextNumber = nextNumber;
    for (const log of logs) {
      this.#add(log);
      if (log.isUsed) this.#dropOlder(log);
    }
  }

  /** The sessions that have a log here. */
  get sessions(): readonly (readonly [ShardId, SessionId])[] {
    return [...this.#sessions.values()].flatMap((logs) => {
      const [log] = logs.values();
      return log === undefined ? [] : [[log.id.shard, log.id.session] as const];
    });
  }

  /**
   * Makes a log, durably; nothing if it is there and still empty. `owner` names the certificate whose share of the logs it
   * takes. Throws CONFLICT if it was written or read, or is from before a restart; OVERLOADED if that owner or this peer has
   * too many, or no space.
   */
  begin(id: IntentLogId, owner: string): void {
    const known = this.#find(id);
    if (known === undefined) this.#create(id, owner);
    else refuseUsed(known);
  }

  #create(id: IntentLogId, owner: string): void {
    const all = [...this.#all()];
    if (all.filter((log) => log.owner === owner).length >= OWNER_LOGS_MAX)
      throw new HoldfastError('OVERLOADED', `${owner} has ${OWNER_LOGS_MAX} intent logs already`);
    if (all.length >= LOGS_MAX)
      throw new HoldfastError('OVERLOADED', `this peer has ${LOGS_MAX} intent logs already`);
    const log = new KeptLog(id, owner, this.#nextNumber++);
    this.#queue(log, log.heading);
    this.flush();
    if (log.isSealed) throw new HoldfastError('OVERLOADED', 'no intent log can be written');
    this.#add(log);
  }

  /**
   * Makes somebody the only writer of a log that was just begun. Returns the function that takes a frame, and copies it;
   * call {@link flush} afterwards. A bad frame, or one too many, seals the log. Throws NOT_FOUND, and CONFLICT as `begin` does.
   */
  attach(id: IntentLogId, writer: LogWriter): (frame: Buffer) => void {
    const log = this.#existing(id);
    refuseUsed(log);
    this.#writers.get(log)?.refused();
    this.#writers.set(log, writer);
    return (frame) => {
      if (this.#writers.get(log) !== writer) writer.refused();
      else if (!this.#append(log, frame)) this.#seal(log);
    };
  }

  #append(log: KeptLog, frame: Buffer): boolean {
    const { index, settled } = positionOf(frame);
    if (!isSound(frame) || settled > log.next) return false;
    log.settle(settled);
    if (index === 0) return true;
    if (index !== log.next || log.bytes + frame.length > LOG_BYTES_MAX) return false;
    if (recordBytes(frame.length) > this.#queued.buffer.length) return false;
    if (index === 1) this.#dropOlder(log);
    log.added(frame.length);
    this.#queue(log, frame);
    return true;
  }

  #queue(log: KeptLog, frame: Buffer): void {
    if (this.#queued.end + recordBytes(frame.length) > this.#queued.buffer.length) this.flush();
    // That flush may have failed, and the log must not go on behind the gap.
    if (!log.isSealed) this.#queued.add(log, frame);
  }

  /** Makes what has arrived durable, and tells its writers. Returns false if nothing has arrived. */
  flush(): boolean {
    const queued = this.#queued;
    if (queued.end === 0) return false;
    try {
      if (!this.#segments.hasSpace(inBlocks(queued.end))) this.#roll();
      this.#write(queued);
      for (const { log, index } of queued.records) {
        if (index === 0 || log.isSealed) continue;
        this.#ends.record(log, index);
        this.#writers.get(log)?.durable();
      }
    } catch (error) {
      for (const { log } of queued.records) this.#seal(log);
      this.#options.onFailure?.(error);
    } finally {
      queued.clear();
    }
    return true;
  }

  #roll(): void {
    this.#segments.roll(this.#needs());
    this.#writeHeadings();
  }

  /** Gives back the segments that no log needs, spare ones too. Call it when the work has ended. */
  shrink(): void {
    if (this.#segments.names.size <= 1) return;
    this.flush();
    try {
      // They tell the disk what was settled since the last entries.
      this.#writeHeadings();
      this.#segments.shrink(this.#needs());
    } catch (error) {
      this.#options.onFailure?.(error);
    }
  }

  #needs(): SegmentNeeds {
    const logs = [...this.#all()];
    const names = new Set(logs.values().flatMap((log) => log.segments()));
    return { names, keepsCut: logs.some(({ isCut }) => isCut) };
  }

  /** They always fit into a segment that was just begun. */
  #writeHeadings(): void {
    const headings = [...this.#all()].map((log) => [log, log.heading] as const);
    const block = new Block(headings.reduce((sum, [, { length }]) => sum + recordBytes(length), 0));
    for (const [log, heading] of headings) block.add(log, heading);
    if (block.end > 0 && this.#segments.hasSpace(inBlocks(block.end))) this.#write(block);
  }

  #write({ buffer, end, records }: Block): void {
    const starts = records.map(({ start }) => start);
    const { segment, at } = this.#segments.append(buffer, end, starts);
    for (const { log, start, bytes, index, settled } of records)
      log.written({ index, segment, at: at + start + RECORD_HEAD_BYTES, bytes }, settled);
  }

  /**
   * The entries of a log from a position on, in order; some at a time, none: that is all. Once any were asked for, nothing
   * is added any more. Throws NOT_FOUND, and the disk's errors.
   */
  take(id: IntentLogId, from: number): readonly TakenIntent[] {
    const log = this.#existing(id);
    this.flush();
    this.#seal(log);
    const taken: TakenIntent[] = [];
    let bytes = 0;
    for (const [index, place] of log.entriesFrom(from)) {
      const intent = this.#read(place);
      taken.push({ index, intent });
      bytes += intent.length;
      if (intent.length === 0 || bytes >= TAKEN_BYTES) break;
    }
    return taken;
  }

  #read(place: EntryPlace | undefined): Uint8Array {
    const frame = place && this.#options.disk.read(place.segment, place.at, place.bytes);
    const isWhole = frame !== undefined && frame.length === place?.bytes && isSound(frame);
    return isWhole ? frame.subarray(FRAME_HEAD_BYTES) : new Uint8Array();
  }

  /** A session has ended: nobody asks for its logs any more. */
  ended(shard: ShardId, session: SessionId): void {
    const key = keyOf({ shard, session });
    for (const log of this.#sessions.get(key)?.values() ?? []) this.#drop(log);
    this.#sessions.delete(key);
  }

  /**
   * What the session had in logs before is in the shard: it has begun to use this one. Calls of a killed daemon may come late,
   * and epochs follow a clock. So a log is older only if both its epoch and its beginning here say so.
   */
  #dropOlder({ id, number }: KeptLog): void {
    const logs = this.#sessions.get(keyOf(id));
    for (const [epoch, log] of logs ?? []) {
      if (epoch >= id.epoch || log.number >= number) continue;
      this.#drop(log);
      logs?.delete(epoch);
    }
  }

  #drop(log: KeptLog): void {
    this.#seal(log);
    this.#ends.release(log);
  }

  /** This need not be durable, since no log takes entries after a restart. */
  #seal(log: KeptLog): void {
    log.isSealed = true;
    this.#writers.get(log)?.refused();
    this.#writers.delete(log);
  }

  #add(log: KeptLog): void {
    this.#sessions.getOrInsert(keyOf(log.id), new Map()).set(log.id.epoch, log);
  }

  #find(id: IntentLogId): KeptLog | undefined {
    return this.#sessions.get(keyOf(id))?.get(id.epoch);
  }

  #existing(id: IntentLogId): KeptLog {
    const log = this.#find(id);
    if (log !== undefined) return log;
    throw new HoldfastError('NOT_FOUND', 'this peer does not have that intent log');
  }

  *#all(): Generator<KeptLog> {
    for (const logs of this.#sessions.values()) yield* logs.values();
  }
}

function refuseUsed({ isSealed, next }: KeptLog): void {
  if (isSealed || next > 1)
    throw new HoldfastError('CONFLICT', 'this peer takes nothing more into that intent log');
}

function keyOf({ shard, session }: Pick<IntentLogId, 'shard' | 'session'>): string {
  return `${shard}/${session}`;
}
