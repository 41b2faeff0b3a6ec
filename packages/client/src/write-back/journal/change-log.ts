/**
 * The log, on tmpfs, of acknowledged changes that are not sent yet. If this mount daemon is killed,
 * the next one sends them.
 */

import {
  closeSync,
  ftruncateSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { devNull } from 'node:os';
import { join } from 'node:path';
import {
  type ChunkId,
  LIMITS,
  type OperationAnswer,
  type SessionId,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { VolumeAddress } from '../../session/session.ts';
import { INTENDED_BYTES_MAX } from '../batches/sending-limits.ts';
import type { ChunkNote } from '../data/chunk-checksums.ts';
import { allocatedBy } from '../steps.ts';
import { AbandonedSessions } from './abandoned-sessions.ts';
import { framed, type LoggedStep, type LogRecord, recordAt } from './log-records.ts';

/** Steps that are sent together. Any resend keeps them together, since they share one number. */
export interface Batch {
  /** The batch's id in the request journal, unique within a mount. */
  readonly request: number;
  readonly steps: readonly LoggedStep[];
}

/** The unsent changes of one volume, in order. */
interface VolumeLog {
  readonly shard: ShardId;
  steps: LoggedStep[];
  unsentBytes: number;
  /** Bytes of files that they allocate. */
  allocatedBytes: number;
  /** How many of the first steps are in flight. */
  sending: number;
  sendingBytes: number;
  request: number;
  /** How many steps after those may be in intent logs. If 0, the next batch has no number yet. */
  intended: number;
  nextRequest: number;
}

/** writeSync(2) as far as it is used. */
type WriteTo = (descriptor: number, bytes: Uint8Array) => number;

/**
 * This many volumes may each reach the unsent limits. More volumes share that total, as they share
 * the memory and the peers.
 */
const FULL_VOLUMES_MAX = 2;
/**
 * A volume's limits beside LIMITS.unsentStepsMax: bytes of unsent steps, and bytes they allocate.
 */
const UNSENT_BYTES_MAX = LIMITS.unsentBytesMax / FULL_VOLUMES_MAX;
const UNSENT_ALLOCATED_MAX = 4 * LIMITS.allocateBytesMax;
/**
 * While the other volumes have this many bytes unsent, a volume may have only an equal part of this
 * amount. All bytes take the same path to the peers, so a recall of one volume waits for all.
 */
const CROWDED_BYTES = 8 * 2 ** 20;
/** Request ids of batches start far above those of the kernel. */
const FIRST_BATCH = 2 ** 52;
const BATCHES_PER_SECOND = 2 ** 16;
/** Milliseconds between tries to rewrite the file after it ran out of space. */
const MEND_PAUSE_MS = 1_000;
/** Above this many bytes, the file is compacted once most of it is obsolete. */
const REWRITE_BYTES_MIN = 4 * 2 ** 20;

/** What {@link ChangeLog} works with. */
export interface ChangeLogOptions {
  /** The current session with a shard, which is marked as abandoned when a change cannot be logged. */
  readonly sessionOf?: (shard: ShardId) => SessionId;
  /** Default: write(2). */
  readonly writeTo?: WriteTo | undefined;
}

/**
 * This host's changes under write delegations, in a file (best on tmpfs). If the mount daemon is
 * killed, its successor sends the unsent ones, and gives the same replies to repeated requests.
 */
export class ChangeLog {
  /**
   * Where an earlier process's file is damaged. Only the part before that is loaded, and
   * {@link abandonAll} must be called at once.
   */
  readonly damage: string | undefined;
  readonly #path: string;
  #descriptor: number;
  #fileBytes = 0;
  /** Starts above the ids of earlier processes, which the request journal may still have. */
  #nextBatch = FIRST_BATCH + Math.floor(Date.now() / 1000) * BATCHES_PER_SECOND;
  /** A record did not fit. The file has no steps, and gets none until there is space for all. */
  #isBroken = false;
  #mendAtMs = 0;
  readonly #abandoned: AbandonedSessions;
  readonly #sessionOf: ChangeLogOptions['sessionOf'];
  /** A reply may arrive after closing. It is not recorded, and the next process asks again. */
  #isClosed = false;
  readonly #writeTo: WriteTo;
  readonly #volumes = new Map<VolumeNumber, VolumeLog>();
  /** Replies that may not have reached the kernel, by request. */
  readonly #answers = new Map<number, OperationAnswer>();

  /**
   * Opens or creates `<directory>/changes`. Without a directory nothing is kept for a successor.
   */
  constructor(
    directory: string | undefined,
    { sessionOf, writeTo = writeSync }: ChangeLogOptions = {},
  ) {
    this.#sessionOf = sessionOf;
    this.#writeTo = writeTo;
    this.#abandoned = new AbandonedSessions(directory);
    this.#path = directory === undefined ? devNull : join(directory, 'changes');
    this.#descriptor = openSync(this.#path, 'a+', 0o600);
    this.damage = this.#load(readFileSync(this.#path));
    // Leave the damage until the sessions are marked, since this process may be killed first.
    if (this.damage !== undefined) return;
    if (this.#path !== devNull) ftruncateSync(this.#descriptor, this.#fileBytes);
    this.#rewrite();
  }

  /** Volumes with changes that are not known to be sent. */
  get volumes(): readonly VolumeAddress[] {
    return [...this.#volumes].map(([volume, { shard }]) => ({ shard, volume }));
  }

  /**
   * Whether a session must not be continued, because an earlier process had changes that this log
   * lacks. The synced ones are in intent logs, which the shard replays when heartbeats stop.
   */
  isAbandoned(shard: ShardId, session: SessionId): boolean {
    return this.#abandoned.has(shard, session);
  }

  /**
   * Abandons these sessions, so their steps are {@link lost} instead of sent. Repairs the file if
   * there is space.
   */
  abandonAll(sessions: readonly SessionId[]): void {
    for (const session of sessions) this.#abandoned.addForGood(session);
    this.#rewrite();
  }

  /** The reply that a request got, or was about to get. */
  answerOf(request: number): OperationAnswer | undefined {
    return this.#answers.get(request);
  }

  /** The requests whose replies are kept here. */
  get requests(): Iterable<number> {
    return this.#answers.keys();
  }

  /** Bytes of the unsent steps of all volumes. */
  get unsentBytes(): number {
    let sum = 0;
    for (const { unsentBytes } of this.#volumes.values()) sum += unsentBytes;
    return sum;
  }

  /** The latest note of each dirty chunk that unsent steps refer to. */
  get chunkNotes(): ReadonlyMap<ChunkId, ChunkNote> {
    const steps = [...this.#volumes.values()].flatMap((log) => log.steps);
    return new Map(steps.flatMap(({ chunks = [] }) => chunks).map((note) => [note.chunk, note]));
  }

  /** Unsent steps of a volume, and their bytes. */
  unsent(volume: VolumeNumber): { readonly count: number; readonly bytes: number } {
    const log = this.#volumes.get(volume);
    return { count: log?.steps.length ?? 0, bytes: log?.unsentBytes ?? 0 };
  }

  /** Whether a volume has so much unsent that its programs must wait. */
  isFull(volume: VolumeNumber): boolean {
    const log = this.#volumes.get(volume);
    if (log === undefined) return false;
    const share = Math.min(1, FULL_VOLUMES_MAX / this.#volumes.size);
    const isAboveShare = log.unsentBytes >= CROWDED_BYTES / this.#volumes.size;
    return (
      (isAboveShare && this.unsentBytes - log.unsentBytes >= CROWDED_BYTES) ||
      log.steps.length >= share * LIMITS.unsentStepsMax ||
      log.unsentBytes >= share * UNSENT_BYTES_MAX ||
      log.allocatedBytes >= share * UNSENT_ALLOCATED_MAX
    );
  }

  /** Whether the file is out of space. A change must then be sent before it is acknowledged. */
  get isBroken(): boolean {
    return this.#isBroken;
  }

  /** Logs a step. A killed daemon's successor finds it, unless the log {@link isBroken}. */
  append({ shard, volume }: VolumeAddress, step: Omit<LoggedStep, 'bytes'>): void {
    this.#note(['step', shard, volume, step]);
  }

  /**
   * Takes the steps that are neither in flight nor in intent logs, so that they can be appended
   * there as part of the next batch. From now on that batch has the returned request id and at
   * least these steps, whoever sends it. Returns undefined if there are no such steps, too many, or
   * if `fits` rejects them.
   */
  intend(volume: VolumeNumber, fits: (steps: readonly LoggedStep[]) => boolean): Batch | undefined {
    const log = this.#volumes.get(volume);
    // With a broken file, a successor of this process would not know of the batch.
    if (log === undefined || this.#isBroken) return undefined;
    const steps = log.steps.slice(log.sending + log.intended);
    const count = log.steps.length - log.sending;
    const isTooMuch =
      count > LIMITS.batchStepsMax || log.unsentBytes - log.sendingBytes > INTENDED_BYTES_MAX;
    if (steps.length === 0 || isTooMuch || !fits(steps)) return undefined;
    const request = this.nextRequest(volume);
    const record: LogRecord = ['intended', volume, count, request];
    const bytes = this.#write(record);
    // Steps that count as intended and are in no intent log would leave a gap there.
    if (this.#isBroken) return undefined;
    this.#apply(record, bytes);
    return { request, steps };
  }

  /** How many steps of a volume are in flight. */
  sending(volume: VolumeNumber): number {
    return this.#volumes.get(volume)?.sending ?? 0;
  }

  /** The request of the batch in flight. */
  sendingRequest(volume: VolumeNumber): number | undefined {
    return this.sending(volume) > 0 ? this.#volumes.get(volume)?.request : undefined;
  }

  /** The request of the batch after the one in flight. */
  nextRequest(volume: VolumeNumber): number {
    return this.intendedRequest(volume) ?? this.#nextBatch;
  }

  /** The request of the batch that is in intent logs and not yet in flight. */
  intendedRequest(volume: VolumeNumber): number | undefined {
    const log = this.#volumes.get(volume);
    return log === undefined || log.intended === 0 ? undefined : log.nextRequest;
  }

  /** How many steps of a volume are in flight or in intent logs. */
  intended(volume: VolumeNumber): number {
    const log = this.#volumes.get(volume);
    return log === undefined ? 0 : log.sending + log.intended;
  }

  /**
   * The batch in flight, or a new one of the steps that `takes` accepts. Undefined if all is sent.
   */
  next(volume: VolumeNumber, takes: (step: LoggedStep) => boolean): Batch | undefined {
    const log = this.#volumes.get(volume);
    if (log === undefined) return undefined;
    if (log.sending === 0) {
      let taken = 0;
      for (const step of log.steps) {
        // Later steps may be synced soon, and that `fsync` should not wait for the whole batch.
        if ((log.intended > 0 && taken === log.intended) || !takes(step)) break;
        taken++;
      }
      const request = this.nextRequest(volume);
      this.#note(['sending', volume, Math.max(taken, log.intended), request]);
    }
    return { request: log.request, steps: log.steps.slice(0, log.sending) };
  }

  /** The shard has applied the batch in flight. */
  sent(volume: VolumeNumber): void {
    if (this.#isClosed || !this.#volumes.has(volume)) return;
    this.#note(['sent', volume]);
    if (this.#isBroken) this.#mend();
    else this.#rewriteWhenLarge();
  }

  /**
   * Tries to repair a broken file. It does not wait until all is sent, which a busy host never
   * reaches.
   */
  #mend(): void {
    if (this.#volumes.size > 0 && performance.now() < this.#mendAtMs) return;
    this.#mendAtMs = performance.now() + MEND_PAUSE_MS;
    if (!this.#rewrite()) return;
    this.#isBroken = false;
    this.#abandoned.clear();
  }

  #rewriteWhenLarge(): void {
    if (this.#fileBytes > Math.max(REWRITE_BYTES_MIN, 4 * this.unsentBytes)) this.#rewrite();
  }

  /** The unsent steps of a volume, in order. */
  stepsOf(volume: VolumeNumber): readonly LoggedStep[] {
    return this.#volumes.get(volume)?.steps ?? [];
  }

  /** Discards the unsent steps of a volume, and returns them. */
  lost(volume: VolumeNumber): readonly LoggedStep[] {
    const steps = this.stepsOf(volume);
    if (steps.length > 0) this.#note(['lost', volume]);
    return steps;
  }

  /** Records the reply to an executed request. Returns false if a successor would not find it. */
  keepAnswer(request: number, answer: OperationAnswer): boolean {
    if (this.#isClosed || this.#isBroken) return false;
    this.#rewriteWhenLarge();
    this.#note(['answer', request, answer]);
    return !this.#isBroken;
  }

  /** The reply to a request has gone to the kernel. */
  answered(request: number): void {
    this.#answers.delete(request);
    // Only now would a successor miss nothing. A repeated request must not be executed twice.
    if (this.#isBroken && !this.#isClosed && this.#answers.size + this.#volumes.size === 0)
      this.#mend();
  }

  /** Whether a request belongs to a batch that is in flight or in intent logs. */
  isSending(request: number): boolean {
    return this.#volumes
      .values()
      .some(
        (log) =>
          (log.sending > 0 && log.request === request) ||
          (log.intended > 0 && log.nextRequest === request),
      );
  }

  /** Drops the replies to an earlier process's requests that will not be repeated. */
  resumed(isUnderWay: (request: number) => boolean): void {
    for (const request of this.#answers.keys()) {
      if (!isUnderWay(request)) this.#answers.delete(request);
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    closeSync(this.#descriptor);
  }

  #note(record: LogRecord): void {
    this.#apply(record, this.#write(record));
  }

  #write(record: LogRecord): number {
    const bytes = framed(record);
    if (!this.#isClosed && !this.#isBroken && !this.#isWritten(bytes)) {
      this.#isBroken = true;
      // Mark the sessions before their steps are removed from the file.
      for (const { shard } of this.#volumes.values()) this.#abandon(shard);
      ftruncateSync(this.#descriptor);
      // Write the replies into the freed space, because some belong to sessions that go on.
      for (const [request, answer] of this.#answers)
        if (!this.#isWritten(framed(['answer', request, answer]))) break;
    }
    if (this.#isBroken && !this.#isClosed && record[0] === 'step') this.#abandon(record[1]);
    this.#fileBytes += bytes.length;
    return bytes.length;
  }

  #abandon(shard: ShardId): void {
    this.#abandoned.add(shard, this.#sessionOf?.(shard));
  }

  #isWritten(bytes: Uint8Array, descriptor = this.#descriptor): boolean {
    try {
      return this.#writeTo(descriptor, bytes) === bytes.length;
    } catch {
      return false;
    }
  }

  #apply(record: LogRecord, bytes: number): void {
    if (record[0] === 'answer') {
      this.#answers.set(record[1], record[2]);
      return;
    }
    if (record[0] === 'step') {
      const [, shard, volume, step] = record;
      const log = this.#volumes.get(volume) ?? {
        shard,
        steps: [],
        unsentBytes: 0,
        allocatedBytes: 0,
        sending: 0,
        sendingBytes: 0,
        request: 0,
        intended: 0,
        nextRequest: 0,
      };
      this.#volumes.set(volume, log);
      log.steps.push({ ...step, bytes });
      log.unsentBytes += bytes;
      log.allocatedBytes += allocatedBy(step.operation);
      if (step.request > 0) this.#answers.set(step.request, step.answer);
      return;
    }
    const log = this.#volumes.get(record[1]);
    if (log === undefined) return;
    if (record[0] === 'intended') {
      [, , log.intended, log.nextRequest] = record;
      this.#nextBatch = Math.max(this.#nextBatch, log.nextRequest + 1);
    } else if (record[0] === 'sending') {
      [, , log.sending, log.request] = record;
      log.sendingBytes = log.steps.slice(0, log.sending).reduce((sum, one) => sum + one.bytes, 0);
      log.intended = 0;
      this.#nextBatch = Math.max(this.#nextBatch, log.request + 1);
    } else if (record[0] === 'sent') {
      for (const { operation } of log.steps.splice(0, log.sending))
        log.allocatedBytes -= allocatedBy(operation);
      log.unsentBytes -= log.sendingBytes;
      log.sending = 0;
      log.sendingBytes = 0;
    }
    if (record[0] === 'lost' || log.steps.length === 0) this.#volumes.delete(record[1]);
  }

  /**
   * Loads the file, and returns where it is damaged, if anywhere. A record that was cut short by
   * the end of the process was never acknowledged.
   */
  #load(file: Buffer): string | undefined {
    for (;;) {
      const found = recordAt(file, this.#fileBytes);
      if (found === 'end') return undefined;
      if (found === 'damaged') return `${this.#path} at byte ${this.#fileBytes}`;
      this.#apply(found.record, found.bytes);
      this.#fileBytes += found.bytes;
    }
  }

  /** Compacts the file. Returns false, and leaves it as it is, if there is no space for that. */
  #rewrite(): boolean {
    if (this.#path === devNull) return true;
    const next = `${this.#path}.new`;
    rmSync(next, { force: true });
    let descriptor: number;
    try {
      descriptor = openSync(next, 'a', 0o600);
    } catch {
      return false;
    }
    let fileBytes = 0;
    for (const record of this.#ofUse()) {
      const bytes = framed(record);
      fileBytes += bytes.length;
      if (this.#isWritten(bytes, descriptor)) continue;
      closeSync(descriptor);
      rmSync(next);
      return false;
    }
    renameSync(next, this.#path);
    closeSync(this.#descriptor);
    this.#descriptor = descriptor;
    this.#fileBytes = fileBytes;
    return true;
  }

  *#ofUse(): Generator<LogRecord> {
    for (const [request, answer] of this.#answers) yield ['answer', request, answer];
    for (const [volume, log] of this.#volumes) {
      const { shard, steps, sending, request, intended, nextRequest } = log;
      for (const { bytes: _, ...step } of steps) yield ['step', shard, volume, step];
      if (sending > 0) yield ['sending', volume, sending, request];
      if (intended > 0) yield ['intended', volume, intended, nextRequest];
    }
  }
}

/** Whether a request is neither a batch nor one of the client's own. */
export function isOfKernel(request: number): boolean {
  return request > 0 && request < FIRST_BATCH;
}
