/** Sends the logged changes of one volume to its shard, one batch at a time. */
import { HoldfastError, type Operation, type RequestContext } from '@holdfast/protocol';
import { VolumeIntents } from '../../fsync/volume-intents.ts';
import type { ExecuteOptions } from '../../session/session.ts';
import { WriteThrottle } from '../data/throttle.ts';
import type { ChangeLog } from '../journal/change-log.ts';
import { LostFiles } from '../lost-files.ts';
import { hasNoVerdict, isConflict, leaveRefusal } from '../outcomes.ts';
import type { VolumeChangesOptions } from '../volume-changes-options.ts';
import { NextBatch } from './next-batch.ts';
import { RETRY_MS } from './send-all.ts';
import { BEHIND_MS, SEND_BYTES_MIN, SYNCED_BYTES_MIN } from './sending-limits.ts';

/** What {@link VolumeSender} works with. `onLost` has to call {@link VolumeSender.lost}. */
export interface VolumeSenderOptions extends VolumeChangesOptions {
  /** Has the shard apply a batch. */
  readonly tell: (
    batch: Operation,
    context: RequestContext,
    options: ExecuteOptions,
  ) => Promise<unknown>;
  /** Called before steps are taken from the log. */
  readonly beforeBatch: () => void;
}

/** Counts what was done and what was sent, and lets programs wait for the difference. */
export class VolumeSender {
  readonly #options: VolumeSenderOptions;
  readonly #next: NextBatch;
  readonly #intents: VolumeIntents;
  readonly #window = new WriteThrottle();
  readonly lostFiles = new LostFiles();
  #sending: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  /** Steps that were done, and sent, since the process began; those that an earlier process left count too. */
  #done: number;
  #sent = 0;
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

  /** What became of the last batch is not known: programs are to wait for the next one, and hear of it. */
  get isStuck(): boolean {
    return this.#isStuck;
  }

  /** Whether programs are to wait for a batch: a change has been unsent for a second, or sending all would take as long. */
  get isLate(): boolean {
    const { log, address, nowNs } = this.#options;
    const isTooMuch = log.unsent(address.volume).bytes >= this.#window.bytes;
    return isTooMuch || log.isLate(address.volume, nowNs());
  }

  /** Logs a step, to be sent within BEHIND_MS. Returns as ChangeLog.append. */
  add(step: Parameters<ChangeLog['append']>[1]): boolean {
    const { log, address, contents } = this.#options;
    const chunks = contents.notesOf(step.operation);
    const isSafe = log.append(address, chunks.length === 0 ? step : { ...step, chunks });
    this.#done += 1;
    this.#sendAfter(BEHIND_MS);
    return isSafe;
  }

  /** As {@link sync}, but it is enough when the changes are in intent logs. */
  async secure(): Promise<void> {
    const losses = this.#losses;
    if (this.#isStuck || !(await this.#intents.add(this.#done))) return this.sync();
    if (losses !== this.#losses) throw new HoldfastError('SESSION_EXPIRED');
  }

  /** Resolves when all that was done before has taken effect in the shard. Throws outages; SESSION_EXPIRED when it is lost. */
  async sync(): Promise<void> {
    const losses = this.#losses;
    const until = this.#done;
    while (this.#sent < until) {
      await this.sendOne();
      if (losses !== this.#losses) throw new HoldfastError('SESSION_EXPIRED');
    }
  }

  /** The batch on its way, or the next one. */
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

  /** The same, if enough has gathered for a batch and none is on its way. */
  sendWhenMuch(): void {
    const { log, address } = this.#options;
    const isSynced = log.intendedRequest(address.volume) !== undefined;
    const sendAt = isSynced ? SYNCED_BYTES_MIN : SEND_BYTES_MIN;
    if (this.#sending === undefined && log.unsent(address.volume).bytes >= sendAt)
      this.sendUnasked();
  }

  /** What was not sent is void. */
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
    // After the log has noted the loss: or the next process would send these batches under new numbers.
    for (const request of requests) session.answered(request);
  }

  /** Nothing is sent by itself any more, whatever becomes of the batch on its way. */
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
      this.sendUnasked();
    }, delayMs).unref();
  }

  /** One batch. */
  async #send(): Promise<void> {
    const { session, address, log, contents, isForBulkOnly, beforeBatch, tell } = this.#options;
    this.#stopTimer();
    beforeBatch();
    const batch = this.#next.take();
    if (batch === undefined) return;
    const { moment } = session;
    const { request, steps } = batch;
    const context = { uid: 0, gid: 0, pid: 0, requestId: request };
    const losses = this.#losses;
    try {
      const sending = this.#next.send(batch, (one) => tell(one, context, { moment }));
      const bytes = steps.reduce((sum, step) => sum + step.bytes, 0);
      contents.forget(await this.#window.count(bytes, sending));
    } catch (error) {
      // It goes on with the same number; what became of it is not known before.
      if (hasNoVerdict(error) && isForBulkOnly !== true && losses === this.#losses) {
        this.#isStuck = true;
        this.#sendAfter(RETRY_MS);
        throw error;
      }
      this.#next.forget();
      if (losses === this.#losses) this.#options.onLost(error);
      // After the log has noted the loss, as below.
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
    // After the log has noted it: or the next process would send it again, under another number.
    session.answered(request);
    this.#sendAfter(BEHIND_MS);
  }
}
