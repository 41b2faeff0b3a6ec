/** Takes scheduled backup runs from the cluster, and reports their progress. */
import { type JobOrder, type RunEnd, type RunReport, SYSTEM_SHARD } from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';

/** The workers' calls for scheduled runs. FORBIDDEN except for peers and administrators. */
export class BackupRuns {
  readonly #cluster: Pick<Cluster, 'callLeader'>;

  constructor(cluster: Pick<Cluster, 'callLeader'>) {
    this.#cluster = cluster;
  }

  /** Assigns a due run to this worker. Returns undefined if there is none for its host. */
  async take(
    { worker, host }: { readonly worker: string; readonly host: string },
    running: readonly string[],
    signal?: AbortSignal,
  ): Promise<JobOrder | undefined> {
    const header = { worker, host, running };
    return (await this.#call<{ order?: JobOrder }>('take', header, signal)).order;
  }

  /** The worker's heartbeat. Returns the keys of jobs that are no longer assigned to it. */
  async renew(
    worker: string,
    reports: readonly RunReport[],
    signal?: AbortSignal,
  ): Promise<readonly string[]> {
    return (await this.#call<{ lost: string[] }>('renew', { worker, reports }, signal)).lost;
  }

  /**
   * Ends a run. `why` says if it has failed, or was too early because the volume is incomplete.
   * CONFLICT if the run is no longer assigned to the worker.
   */
  async end(
    worker: string,
    { job, due }: RunReport,
    why: RunEnd = {},
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#call('end', { worker, job, due, ...why }, signal);
  }

  async #call<T>(what: string, header: unknown, signal?: AbortSignal): Promise<T> {
    const method = `registry.job-${what}`;
    return (await this.#cluster.callLeader<T>(SYSTEM_SHARD, method, header, signal)).header;
  }
}
