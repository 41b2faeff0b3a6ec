/** Sends the logged changes of one volume to its shard, one batch at a time. */
import {
  HoldfastError,
  LIMITS,
  type Operation,
  type RequestContext,
  WATCHED_MS,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import type { IntentLog } from '../../fsync/intent-log.ts';
import { VolumeIntents } from '../../fsync/volume-intents.ts';
import type { ExecuteOptions, Session, VolumeAddress } from '../../session/session.ts';
import type { DirtyChunks } from '../data/dirty-chunks.ts';
import { WriteThrottle } from '../data/throttle.ts';
import type { ChangeLog } from '../journal/change-log.ts';
import type { LoggedStep } from '../journal/log-records.ts';
import { LostFiles } from '../lost-files.ts';
import { hasNoVerdict, isConflict, leaveRefusal } from '../outcomes.ts';
import { NextBatch, type NextBatchOptions } from './next-batch.ts';
import { RETRY_MS } from './send-all.ts';
import {
  INTENDED_BYTES_MAX,
  OVERDUE_MS_MAX,
  SEND_BYTES_MIN,
  SEND_SHARE,
  SYNCED_DELAY_MS,
  WRITE_BACK_DELAY_MS,
} from './sending-limits.ts';

/** Where a volume's changes come from, and where they go. */
export interface SendingOptions {
  readonly address: VolumeAddress;
  readonly session: Session;
  readonly log: ChangeLog;
  /** Makes small changes durable beyond this host before the shard has them. */
  readonly intents?: IntentLog | undefined;
  readonly contents: Pick<
    DirtyChunks,
    'durable' | 'forget' | 'store' | 'isShort' | 'fenced' | 'grow' | 'notesOf'
  >;
  readonly mayPack?: NextBatchOptions['mayPack'];
  /** Called when acknowledged changes are lost. All open files of the volume become stale. */
  readonly onLost: (reason: unknown) => void;
  /**
   * The log does not outlive this process. Each change is then awaited, except in
   * VolumeChanges.inBulk, and a batch that meets an outage is lost instead of retried.
   */
  readonly isForBulkOnly?: boolean | undefined;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}

/** What {@link VolumeSender} works with. `onLost` has to call {@link VolumeSender.lost}. */
export interface VolumeSenderOptions extends SendingOptions {
  /** Sends a batch to the shard. */
  readonly tell: (
    batch: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ) => Promise<unknown>;
  /** Called before steps are taken from the log. */
  readonly beforeBatch: () => void;
}

/** Counts the steps that were applied and sent, and lets programs wait for the unsent ones. */
export class VolumeSender {
  readonly #options: VolumeSenderOptions;
  readonly #next: NextBatch;
  readonly #intents: VolumeIntents;
  readonly #window = new WriteThrottle();
  readonly lostFiles = new LostFiles();
  #sending: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Steps applied, and steps sent, since the process began, including an earlier one's unsent. */
  #done: number;
  #sent = 0;
  #watchedUntilMs = 0;
  #isStuck = false;
  #isAbandoned = false;
  /** Grows when unsent changes are lost. */
  #losses = 0;

  constructor(options: VolumeSenderOptions) {
    this.#options = options;
    this.#next = new NextBatch(options);
    this.#intents = new VolumeIntents({
      ...options,
      intents: options.intents,
      sent: () => this.#sent,
      arrival: () => this.#sending,
    });
    this.#done = options.log.unsent(options.address.volume).count;
  }

  get hasUnsent(): boolean {
    return this.#sent < this.#done;
  }

  /**
   * Whether the outcome of the last batch is unknown. Programs must then wait for the retry, so
   * that they see its error.
   */
  get isStuck(): boolean {
    return this.#isStuck;
  }

  /**
   * Whether programs must wait for a batch: a change is long overdue, or sending everything would take a second.
   */
  get isLate(): boolean {
    const { log, address } = this.#options;
    const isTooMuch = log.unsent(address.volume).bytes >= this.#window.bytes;
    return isTooMuch || this.#dueInMs() < -OVERDUE_MS_MAX;
  }

  /** Milliseconds until the next batch has to be sent. */
  #dueInMs(): number {
    const { log, address, nowNs } = this.#options;
    const steps = log.stepsOf(address.volume);
    const now = nowNs();
    const leftMs = (step: LoggedStep | undefined, delayMs: number): number => {
      if (step === undefined) return Number.POSITIVE_INFINITY;
      // The clock may have been set back.
      return step.timeNs > now ? 0 : delayMs - Number(now - step.timeNs) / 1e6;
    };
    const unsynced = steps[this.#intents.safe - this.#sent];
    return Math.min(leftMs(steps[0], SYNCED_DELAY_MS), leftMs(unsynced, WRITE_BACK_DELAY_MS));
  }

  /** Sends synced changes as soon as others for a while, because another host waits for them. */
  watched(): void {
    this.#watchedUntilMs = performance.now() + WATCHED_MS;
  }

  /** Logs a step, to be sent within WRITE_BACK_DELAY_MS. */
  add(step: Omit<LoggedStep, 'bytes'>): void {
    const { log, address, contents } = this.#options;
    const chunks = contents.notesOf(step.operation);
    log.append(address, chunks.length === 0 ? step : { ...step, chunks });
    this.#done += 1;
    this.#sendAfter(WRITE_BACK_DELAY_MS);
  }

  /**
   * Like {@link sync}, but resolves as soon as the changes are durable in intent logs. Throws EINTR if the caller gives up
   * while it waits for the shard.
   */
  async makeDurable(caller: Pick<RequestContext, 'signal'>): Promise<void> {
    const losses = this.#losses;
    if (this.#isStuck || !(await this.#intents.add(this.#done, caller)))
      return interruptible(this.sync(), caller.signal);
    if (losses !== this.#losses) throw new HoldfastError('SESSION_EXPIRED');
  }

  /**
   * Resolves when the shard has applied all earlier changes. Throws outages, and SESSION_EXPIRED if
   * they are lost.
   */
  async sync(): Promise<void> {
    const losses = this.#losses;
    const until = this.#done;
    while (this.#sent < until) {
      await this.sendOne();
      if (losses !== this.#losses) throw new HoldfastError('SESSION_EXPIRED');
    }
  }

  /** Joins the batch in flight, or sends the next one. */
  sendOne(): Promise<void> {
    this.#sending ??= this.#send().finally(() => {
      this.#sending = undefined;
    });
    return this.#sending;
  }

  /** Sends what is left in the background, and tries again after an outage. */
  sendUnasked(): void {
    this.sync().catch((error: unknown) => {
      leaveRefusal(error);
      this.#sendAfter(RETRY_MS);
    });
  }

  /** Starts sending in the background if enough has gathered and no batch is in flight. */
  sendWhenMuch(): void {
    const { log, address } = this.#options;
    const { count, bytes } = log.unsent(address.volume);
    const isMuch =
      log.intendedRequest(address.volume) === undefined
        ? bytes >= SEND_BYTES_MIN
        : bytes >= SEND_SHARE * Math.min(INTENDED_BYTES_MAX, this.#window.bytes) ||
          count >= SEND_SHARE * LIMITS.batchStepsMax;
    if (isMuch) this.sendSoon();
  }

  /** Starts sending in the background, unless a batch is in flight. */
  sendSoon(): void {
    if (this.#sending === undefined) this.sendUnasked();
  }

  /** Discards the unsent changes. */
  lost(): void {
    const { log, address, contents, session } = this.#options;
    this.#stopTimer();
    if (!this.hasUnsent) return;
    this.#losses += 1;
    const requests = this.#intents.lost();
    this.#isStuck = false;
    this.#sent = this.#done;
    for (const step of log.lost(address.volume)) {
      contents.forget(step.operation);
      this.lostFiles.add(step);
    }
    // The log must record the loss first, or the next process would resend under new numbers.
    for (const request of requests) session.answered(request);
  }

  /** Stops sending in the background, whatever becomes of the batch in flight. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#stopTimer();
  }

  #stopTimer(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #sendAfter(delayMs: number): void {
    if (!this.hasUnsent || this.#isAbandoned) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      const isWatched = performance.now() < this.#watchedUntilMs;
      const mayWait = !this.#isStuck && !isWatched && this.#intents.safe > this.#sent;
      const leftMs = mayWait ? this.#dueInMs() : 0;
      // A change that is made meanwhile sets no timer of its own.
      if (leftMs > 0) this.#sendAfter(Math.min(leftMs, WRITE_BACK_DELAY_MS));
      else this.sendUnasked();
    }, delayMs).unref();
  }

  /** Sends one batch. */
  async #send(): Promise<void> {
    const { session, address, log, contents, isForBulkOnly, beforeBatch, tell } = this.#options;
    this.#stopTimer();
    beforeBatch();
    const batch = this.#next.take();
    if (batch === undefined) return;
    const { generation } = session;
    const { request, steps } = batch;
    const context = { uid: 0, gid: 0, pid: 0, requestId: request };
    const losses = this.#losses;
    try {
      const sending = this.#next.send(batch, (one) => tell(one, context, { generation }));
      const bytes = steps.reduce((sum, step) => sum + step.bytes, 0);
      contents.forget(await this.#window.count(bytes, sending));
    } catch (error) {
      // The outcome is unknown, so the batch is retried under the same number.
      if (hasNoVerdict(error) && isForBulkOnly !== true && losses === this.#losses) {
        this.#isStuck = true;
        this.#sendAfter(RETRY_MS);
        throw error;
      }
      this.#next.forget();
      if (losses === this.#losses) this.#options.onLost(error);
      // The log must record the loss first, for the same reason as below.
      session.answered(request);
      // CONFLICT would reach programs as EBUSY, as if another try could help.
      throw isConflict(error)
        ? new HoldfastError('SESSION_EXPIRED', undefined, { cause: error })
        : error;
    }
    if (losses === this.#losses) {
      log.sent(address.volume);
      this.#sent += steps.length;
    }
    this.#isStuck = false;
    this.#next.forget();
    this.#intents.settled(request);
    // The log must record it first, or the next process would resend it under another number.
    session.answered(request);
    this.#sendAfter(WRITE_BACK_DELAY_MS);
  }
}
