/**
 * The log, on tmpfs, of changes that were answered here and are not sent yet. The next mount daemon sends them when
 * this one is killed.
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
import type { ChunkNote } from '../data/chunk-checksums.ts';
import { allocatedBy } from '../steps.ts';
import { AbandonedSessions } from './abandoned-sessions.ts';
import { framed, type LoggedStep, type LogRecord, recordAt } from './log-records.ts';

/** Steps that are sent together. They stay together whoever sends them again: the shard knows them by one number. */
export interface Batch {
  /** Different for each batch of a mount; its request, as the journal of requests knows it. */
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
  /** How many of them, from the first on, are on their way; 0: none. */
  sending: number;
  sendingBytes: number;
  request: number;
  /** How many behind these may be in intent logs already, as part of the next batch; 0: none, it has no number yet. */
  intended: number;
  nextRequest: number;
}

/** writeSync(2) as far as it is used. */
type WriteTo = (descriptor: number, bytes: Uint8Array) => number;

/** Volumes that may have all that is allowed unsent at a time. More of them share it: they share the memory and the peers too. */
const FULL_VOLUMES_MAX = 2;
/** What a volume may have unsent beside LIMITS.unsentStepsMax: bytes of steps, and bytes of files that they allocate. */
const UNSENT_BYTES_MAX = LIMITS.unsentBytesMax / FULL_VOLUMES_MAX;
const UNSENT_ALLOCATED_MAX = 4 * LIMITS.allocateBytesMax;
/**
 * While the other volumes have so many bytes unsent, a volume may have only an equal share of that. All bytes take the
 * same way to the peers, so a recall of one volume waits behind those of all.
 */
const CROWDED_BYTES = 8 * 2 ** 20;
/**
 * Programs wait when a change has been unsent for longer than this. So a power cut loses a second's work at most, however
 * slow the cluster is.
 */
const UNSENT_NS_MAX = 1_000_000_000n;
/** Ids of batches as requests: far above those of the kernel. */
const FIRST_BATCH = 2 ** 52;
const BATCHES_PER_SECOND = 2 ** 16;
/**
 * Bytes in the log up to which the steps of a batch can be in intent logs. Such a batch cannot be cut any more, and has to fit
 * within LIMITS.entryBytesMax even when nothing of it goes into a chunk.
 */
export const INTENDED_BYTES_MAX = 896 * 1024;
/** Milliseconds between two tries to write all unsent steps to a file that had no room. */
const MEND_PAUSE_MS = 1_000;
/** Bytes from which on the file is written anew when most of it is of no use any more. */
const REWRITE_BYTES_MIN = 4 * 2 ** 20;

/**
 * What this host did to volumes that it holds exclusively, in a file (best on tmpfs): when the mount daemon is
 * killed its successor sends what was not sent, and gives the same answers to requests that come again.
 */
export class ChangeLog {
  /** Where the file of an earlier process is damaged. Only what comes before is known, and {@link abandonAll} has to be called at once. */
  readonly damage: string | undefined;
  readonly #path: string;
  #descriptor: number;
  #fileBytes = 0;
  /** Above those of earlier processes, whose numbers the journal of requests may still have. */
  #nextBatch = FIRST_BATCH + Math.floor(Date.now() / 1000) * BATCHES_PER_SECOND;
  /** There was no room for a record: the file has no steps, and none is written until there is room for all. */
  #isBroken = false;
  #mendAtMs = 0;
  readonly #abandoned: AbandonedSessions;
  /** The present session with a shard. */
  sessionOf: (shard: ShardId) => SessionId | undefined = () => undefined;
  /** An answer may come later than that: whoever opens the log next finds out again. */
  #isClosed = false;
  readonly #writeTo: WriteTo;
  readonly #volumes = new Map<VolumeNumber, VolumeLog>();
  /** Of requests whose answers may not have reached the kernel. */
  readonly #answers = new Map<number, OperationAnswer>();

  /** Opens or makes `<directory>/changes`. Without a directory nothing is kept for a successor. */
  constructor(directory: string | undefined, writeTo: WriteTo = writeSync) {
    this.#writeTo = writeTo;
    this.#abandoned = new AbandonedSessions(directory);
    this.#path = directory === undefined ? devNull : join(directory, 'changes');
    this.#descriptor = openSync(this.#path, 'a+', 0o600);
    this.damage = this.#load(readFileSync(this.#path));
    // It stays damaged until the sessions are marked: this process may be killed before that.
    if (this.damage !== undefined) return;
    if (this.#path !== devNull) ftruncateSync(this.#descriptor, this.#fileBytes);
    this.#rewrite();
  }

  /** Volumes with changes that are not known to be sent. */
  get volumes(): readonly VolumeAddress[] {
    return [...this.#volumes].map(([volume, { shard }]) => ({ shard, volume }));
  }

  /**
   * Whether a session must not be continued, because an earlier process had changes that this log lacks. What was synced of
   * these is in intent logs, and the shard looks there when the session falls silent.
   */
  isAbandoned(shard: ShardId, session: SessionId): boolean {
    return this.#abandoned.has(shard, session);
  }

  /** Nobody continues these sessions, so no step is sent: they are {@link lost} with them. The file is whole again, if there is room. */
  abandonAll(sessions: readonly SessionId[]): void {
    for (const session of sessions) this.#abandoned.addForGood(session);
    this.#rewrite();
  }

  /** The answer that a request was, or was about to be, given. */
  answerOf(request: number): OperationAnswer | undefined {
    return this.#answers.get(request);
  }

  /** Those that have an answer here. */
  get requests(): Iterable<number> {
    return this.#answers.keys();
  }

  /** Bytes of the unsent steps of all volumes. */
  get unsentBytes(): number {
    return this.#volumes.values().reduce((sum, { unsentBytes }) => sum + unsentBytes, 0);
  }

  /** The last note of each chunk that unsent steps name, and that waited on this host. */
  get chunkNotes(): ReadonlyMap<ChunkId, ChunkNote> {
    const steps = [...this.#volumes.values()].flatMap((log) => log.steps);
    return new Map(steps.flatMap(({ chunks = [] }) => chunks).map((note) => [note.chunk, note]));
  }

  /** Unsent steps of a volume, and their bytes. */
  unsent(volume: VolumeNumber): { readonly count: number; readonly bytes: number } {
    const log = this.#volumes.get(volume);
    return { count: log?.steps.length ?? 0, bytes: log?.unsentBytes ?? 0 };
  }

  /** Whether a volume has so much unsent that its programs are to wait. */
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

  /** Whether a change of the volume has been unsent for so long that no more are to be taken. */
  isLate(volume: VolumeNumber, nowNs: bigint): boolean {
    const oldest = this.#volumes.get(volume)?.steps[0];
    return oldest !== undefined && nowNs - oldest.timeNs > UNSENT_NS_MAX;
  }

  /**
   * True: on return a killed daemon's successor will know the change. False: there was no room to write it down,
   * so that it has to be sent before anybody is told.
   */
  append({ shard, volume }: VolumeAddress, step: Omit<LoggedStep, 'bytes'>): boolean {
    this.#note(['step', shard, volume, step]);
    return !this.#isBroken;
  }

  /**
   * The steps that are neither on their way nor in intent logs, to be added to these as part of a batch, whose request this
   * is. From now on the batch has that number, whoever sends it, and at least these steps. Undefined: there are none, they
   * are too many for that, or one of them does not fit.
   */
  intend(volume: VolumeNumber, fits: (step: LoggedStep) => boolean): Batch | undefined {
    const log = this.#volumes.get(volume);
    // When this process is killed, its successor would not know of it.
    if (log === undefined || this.#isBroken) return undefined;
    const steps = log.steps.slice(log.sending + log.intended);
    const count = log.steps.length - log.sending;
    const isTooMuch =
      count > LIMITS.batchStepsMax || log.unsentBytes - log.sendingBytes > INTENDED_BYTES_MAX;
    if (steps.length === 0 || isTooMuch || !steps.every(fits)) return undefined;
    const request = this.nextRequest(volume);
    const record: LogRecord = ['intended', volume, count, request];
    const bytes = this.#write(record);
    // Steps that count as intended and are in no intent log would leave a gap there.
    if (this.#isBroken) return undefined;
    this.#apply(record, bytes);
    return { request, steps };
  }

  /** How many steps of a volume are on their way. */
  sending(volume: VolumeNumber): number {
    return this.#volumes.get(volume)?.sending ?? 0;
  }

  /** The request of the batch on its way. */
  sendingRequest(volume: VolumeNumber): number | undefined {
    return this.sending(volume) > 0 ? this.#volumes.get(volume)?.request : undefined;
  }

  /** The request of the batch that is sent after the one on its way. */
  nextRequest(volume: VolumeNumber): number {
    return this.intendedRequest(volume) ?? this.#nextBatch;
  }

  /** The request of the batch that is in intent logs, and not on its way yet. */
  intendedRequest(volume: VolumeNumber): number | undefined {
    const log = this.#volumes.get(volume);
    return log === undefined || log.intended === 0 ? undefined : log.nextRequest;
  }

  /** How many steps of a volume are on their way, or in intent logs. */
  intended(volume: VolumeNumber): number {
    const log = this.#volumes.get(volume);
    return log === undefined ? 0 : log.sending + log.intended;
  }

  /** The batch that is on its way, or the next one, as long as `takes` says so; undefined: all is sent. */
  next(volume: VolumeNumber, takes: (step: LoggedStep) => boolean): Batch | undefined {
    const log = this.#volumes.get(volume);
    if (log === undefined) return undefined;
    if (log.sending === 0) {
      let taken = 0;
      for (const step of log.steps) {
        // What is behind those in intent logs may be synced in a moment: nobody is to wait for the whole batch then.
        if ((log.intended > 0 && taken === log.intended) || !takes(step)) break;
        taken++;
      }
      const request = this.nextRequest(volume);
      this.#note(['sending', volume, Math.max(taken, log.intended), request]);
    }
    return { request: log.request, steps: log.steps.slice(0, log.sending) };
  }

  /** The batch on its way has taken effect. */
  sent(volume: VolumeNumber): void {
    if (this.#isClosed || !this.#volumes.has(volume)) return;
    this.#note(['sent', volume]);
    if (this.#isBroken) this.#mend();
    else this.#rewriteWhenLarge();
  }

  /** Tries whether there is room again. A busy host always has something unsent, so this does not wait until all is sent. */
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

  /** The changes that were not sent are void: these. */
  lost(volume: VolumeNumber): readonly LoggedStep[] {
    const steps = this.stepsOf(volume);
    if (steps.length > 0) this.#note(['lost', volume]);
    return steps;
  }

  /** Notes the answer to a request that the shard has executed. False: a successor would not find it. */
  keepAnswer(request: number, answer: OperationAnswer): boolean {
    if (this.#isClosed || this.#isBroken) return false;
    this.#rewriteWhenLarge();
    this.#note(['answer', request, answer]);
    return !this.#isBroken;
  }

  /** The answer of a request has left. */
  answered(request: number): void {
    this.#answers.delete(request);
    // Only now is there nothing that a successor would miss: a repeated request must not be carried out twice.
    if (this.#isBroken && !this.#isClosed && this.#answers.size + this.#volumes.size === 0)
      this.#mend();
  }

  /** Whether a request is that of a batch on its way. */
  isSending(request: number): boolean {
    return this.#volumes
      .values()
      .some(
        (log) =>
          (log.sending > 0 && log.request === request) ||
          (log.intended > 0 && log.nextRequest === request),
      );
  }

  /** Of the requests of an earlier process only these will be repeated. */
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
      // Before their steps are gone from the file.
      for (const { shard } of this.#volumes.values()) this.#abandon(shard);
      ftruncateSync(this.#descriptor);
      // Into the room that this has freed: some are of sessions that go on.
      for (const [request, answer] of this.#answers)
        if (!this.#isWritten(framed(['answer', request, answer]))) break;
    }
    if (this.#isBroken && !this.#isClosed && record[0] === 'step') this.#abandon(record[1]);
    this.#fileBytes += bytes.length;
    return bytes.length;
  }

  #abandon(shard: ShardId): void {
    this.#abandoned.add(shard, this.sessionOf(shard));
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

  /** Answers where the file is damaged. A record that the end of the process has cut short was never answered. */
  #load(file: Buffer): string | undefined {
    for (;;) {
      const found = recordAt(file, this.#fileBytes);
      if (found === 'end') return undefined;
      if (found === 'damaged') return `${this.#path} at byte ${this.#fileBytes}`;
      this.#apply(found.record, found.bytes);
      this.#fileBytes += found.bytes;
    }
  }

  /** Writes down what is of use only, in place of all. False: there is no room for that, and the file stays as it is. */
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
