/** Keeps a scheduled run for this worker, by a heartbeat every few seconds. */
import {
  HoldfastError,
  JOB_TIMES,
  type JobOrder,
  jobKey,
  type RunProgress,
  type RunReport,
} from '@holdfast/protocol';

/** What {@link HeldRun} works with. */
export interface HeldRunOptions {
  /** Sends a heartbeat. Resolves to the keys of jobs that are no longer assigned to this worker. */
  readonly renew: (report: RunReport, signal: AbortSignal) => Promise<readonly string[]>;
  readonly order: Pick<JobOrder, 'job' | 'due'>;
  /** Milliseconds that only grow, also while the process stalls. */
  readonly clock: () => number;
}

/** Renews the claim, and aborts when it is lost: the run is cancelled, or another worker's. */
export class HeldRun {
  readonly #options: HeldRunOptions;
  readonly #lost = new AbortController();
  #heardMs: number;
  #progress: RunProgress | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(options: HeldRunOptions) {
    this.#options = options;
    this.#heardMs = options.clock();
    this.#next();
  }

  /** Aborts when the run is lost, with SESSION_EXPIRED. */
  get signal(): AbortSignal {
    return this.#lost.signal;
  }

  get isLost(): boolean {
    return this.#lost.signal.aborted;
  }

  /** Told with the next heartbeat. */
  tell(progress: RunProgress): void {
    this.#progress = progress;
  }

  /** Asks the cluster, now. SESSION_EXPIRED when the run is another's, or nobody could be asked in time. */
  async confirm(): Promise<void> {
    await this.#renew();
    this.#lost.signal.throwIfAborted();
  }

  /** Sends no more heartbeats. */
  close(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #next(): void {
    this.#timer = setTimeout(() => void this.#again(), JOB_TIMES.renewMs);
  }

  async #again(): Promise<void> {
    await this.#renew();
    if (this.#timer !== undefined && !this.isLost) this.#next();
  }

  async #renew(): Promise<void> {
    const { renew, order, clock } = this.#options;
    const { job, due } = order;
    const sentMs = clock();
    const report: RunReport = {
      job,
      due,
      ...(this.#progress !== undefined && { progress: this.#progress }),
    };
    // AbortSignal.timeout throws for a fraction.
    const leftMs = Math.max(1, Math.ceil(JOB_TIMES.claimMs - (sentMs - this.#heardMs)));
    const late = AbortSignal.timeout(leftMs);
    try {
      const lost = await renew(report, late);
      if (lost.includes(jobKey(job)))
        this.#lose('the cluster has cancelled this run, or taken it back');
      else this.#heardMs = sentMs;
    } catch (error) {
      // Tried again, until the cluster takes this worker for dead.
      if (clock() - this.#heardMs < JOB_TIMES.claimMs) return;
      this.#lose('the cluster could not be told in time that this run goes on', error);
    }
  }

  #lose(why: string, cause?: unknown): void {
    this.#lost.abort(new HoldfastError('SESSION_EXPIRED', why, { cause }));
  }
}
