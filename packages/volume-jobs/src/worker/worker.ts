/** Asks the cluster for scheduled backup runs, and does them. */
import { randomBytes, randomUUID } from 'node:crypto';
import { ClusterClient } from '@holdfast/client';
import {
  HoldfastError,
  isIncompleteError,
  type JobOrder,
  jobKey,
  type RunEnd,
  type VolumeRecord,
} from '@holdfast/protocol';
import { pause, Workers } from '@holdfast/runtime';
import { HeldRun, type HeldRunOptions } from './held-run.ts';

/** Milliseconds between questions whether there is something to do; after one without an answer. */
const ASK_MS = 2_000;
const UNANSWERED_MS = 5_000;

/** What {@link BackupWorker} works with. */
export interface BackupWorkerOptions {
  /** Asks for runs and tells of them. */
  readonly client: ClusterClient;
  readonly dataDirectory: string;
  /** Runs at once. */
  readonly jobsMax: number;
  readonly report: (event: string, fields: Readonly<Record<string, unknown>>) => void;
  /** The worker stops: runs are given back. */
  readonly signal: AbortSignal;
  /** Those of the process, if it has others. */
  readonly workers?: Workers;
}

/** Works until it is told to stop. */
export class BackupWorker {
  readonly #options: BackupWorkerOptions;
  /** Another one than that of any process before: what that had is not this one's. */
  readonly #worker = randomBytes(12).toString('hex');
  readonly #running = new Set<string>();
  #isUnanswered = false;

  constructor(options: BackupWorkerOptions) {
    this.#options = options;
  }

  /** Resolves when it was told to stop and what it did is given back. FORBIDDEN on a host that is but a client. */
  async run(): Promise<void> {
    const { jobsMax, signal, workers = new Workers() } = this.#options;
    const refused = new AbortController();
    const round = (): Promise<number> =>
      this.#round().catch((error: unknown) => {
        refused.abort(error);
        throw error;
      });
    const until = AbortSignal.any([signal, refused.signal]);
    const lane = () => workers.add('backup-runs', ASK_MS, round).runUntil(until);
    await Promise.all(Array.from({ length: jobsMax }, lane));
    refused.signal.throwIfAborted();
  }

  async #round(): Promise<number> {
    const order = await this.#take();
    if (order === 'unanswered') return UNANSWERED_MS;
    return order === undefined ? ASK_MS : this.#run(order);
  }

  async #take(): Promise<JobOrder | 'unanswered' | undefined> {
    const { client, signal, report } = this.#options;
    const as = { worker: this.#worker, host: client.cluster.identity.name };
    try {
      const asked = { ...as, running: [...this.#running] };
      const { order } = await client.call('registry.job-take', asked, signal);
      this.#isUnanswered = false;
      // Asked for by two at once: the cluster told both of the same.
      if (order === undefined || this.#running.has(jobKey(order.job))) return undefined;
      this.#running.add(jobKey(order.job));
      return order;
    } catch (error) {
      if (signal.aborted) return undefined;
      if (error instanceof HoldfastError && error.code === 'FORBIDDEN') throw error;
      if (!this.#isUnanswered) report('backup.unanswered', { error: reasonOf(error) });
      this.#isUnanswered = true;
      return 'unanswered';
    }
  }

  /** Resolves to the milliseconds until the next question. */
  async #run(order: JobOrder): Promise<number> {
    const { client, report } = this.#options;
    const key = jobKey(order.job);
    const clock = (): number => performance.now();
    const renew: HeldRunOptions['renew'] = async (one, late) =>
      (await client.call('registry.job-renew', { worker: this.#worker, reports: [one] }, late))
        .lost;
    const held = new HeldRun({ renew, order, clock });
    report('backup.begun', { job: key, due: order.due });
    try {
      const end = await this.#attempt(order, held);
      await this.#end(order, held, end);
      const { failure: reason, waits = false } = end;
      if (reason !== undefined)
        report(waits ? 'backup.waits' : 'backup.failed', { job: key, reason });
    } finally {
      held.close();
      this.#running.delete(key);
    }
    // What could not even begin is not taken up again at once.
    return held.isLost ? ASK_MS : 0;
  }

  /** Why the run is not done; nothing when it is. */
  async #attempt(order: JobOrder, held: HeldRun): Promise<RunEnd> {
    const { dataDirectory, signal, report } = this.#options;
    let own: ClusterClient | undefined;
    try {
      // A worker that has nothing to do needs no memory for it.
      const { doRun } = await import('./runs.ts');
      own = await ClusterClient.connect({ dataDirectory });
      const both = AbortSignal.any([held.signal, signal]);
      const failures = await doRun(order, { client: own, held, signal: both, report });
      return endOf(order, (volume) => volume && failures.get(volume.number));
    } catch (error) {
      return endOf(order, () => (signal.aborted ? 'the worker was stopped' : error));
    } finally {
      await own?.close().catch(() => {});
    }
  }

  /** Tells of the end, and logs when the cluster has not taken it: then another finds what was done. */
  async #end(order: JobOrder, held: HeldRun, end: RunEnd): Promise<void> {
    const { report } = this.#options;
    const job = jobKey(order.job);
    try {
      held.signal.throwIfAborted();
      await this.#tell(order, held, end);
    } catch (error) {
      // A worker that stood still may come here before its next heartbeat has told it that the run is another's.
      if (!held.isLost) await held.confirm().catch(() => {});
      // Without an answer nobody knows whether the end has arrived.
      if (held.isLost && (error === held.signal.reason || saysGone(error)))
        report('backup.lost', { job, reason: reasonOf(held.signal.reason) });
      else report('backup.untold', { job, error: reasonOf(error) });
    }
  }

  /** Tries until the cluster answers, or the run is gone. Throws its refusal, or why it did not answer. */
  async #tell(order: JobOrder, held: HeldRun, end: RunEnd): Promise<void> {
    const { job, due } = order;
    const told = { worker: this.#worker, job, due, ...end, request: randomUUID() };
    const tell = async (signal: AbortSignal): Promise<void> => {
      await this.#options.client.call('registry.job-end', told, signal);
    };
    while (!held.isLost) {
      try {
        return await tell(held.signal);
      } catch (error) {
        if (held.isLost) break;
        if (!(error instanceof HoldfastError) || error.kind !== 'outage') throw error;
        await pause(ASK_MS, this.#options.signal);
      }
    }
    // It is gone also when a try has ended it whose answer got lost. Only the answer to the same request tells.
    await tell(AbortSignal.timeout(UNANSWERED_MS));
  }
}

/** `errorOf` gives undefined for a volume whose backup is made. A volume that is incomplete since it was handed out is no failure. */
function endOf({ volume, group }: JobOrder, errorOf: (volume?: VolumeRecord) => unknown): RunEnd {
  const others = group?.members.flatMap(({ volume: other, due }) => {
    const error = errorOf(other);
    if (due === undefined || other.number === volume?.number || isIncompleteError(error)) return [];
    return { volume: other.number, due, ...(error !== undefined && { failure: reasonOf(error) }) };
  });
  const error = errorOf(volume);
  return {
    ...(error !== undefined && { failure: reasonOf(error) }),
    ...(isIncompleteError(error) && { waits: true }),
    ...(others && { others }),
  };
}

/** Whether the cluster answers that the run is another's, or that its schedule is gone. */
function saysGone(error: unknown): boolean {
  return (
    error instanceof HoldfastError && (error.code === 'CONFLICT' || error.code === 'NOT_FOUND')
  );
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
