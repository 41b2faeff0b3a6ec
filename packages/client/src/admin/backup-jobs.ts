/** Takes scheduled backup runs from the cluster, and reports their progress. */

import type { JobOrder, RunEnd, RunReport, VolumeNumber } from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';
import { type CallRegistry, registryCaller } from './registry-calls.ts';

/** The workers' calls for scheduled runs. FORBIDDEN except for peers and administrators. */
export class BackupRuns {
  readonly #call: CallRegistry;

  constructor(cluster: Pick<Cluster, 'callLeader'>) {
    this.#call = registryCaller(cluster);
  }

  /** Assigns a due run to this worker. Returns undefined if there is none for its host. */
  async take(
    { worker, host }: { readonly worker: string; readonly host: string },
    running: readonly string[],
    signal?: AbortSignal,
  ): Promise<JobOrder | undefined> {
    const header = { worker, host, running };
    return (await this.#call('registry.job-take', header, signal)).order;
  }

  /** The worker's heartbeat. Returns the keys of jobs that are no longer assigned to it. */
  async renew(
    worker: string,
    reports: readonly RunReport[],
    signal?: AbortSignal,
  ): Promise<readonly string[]> {
    return (await this.#call('registry.job-renew', { worker, reports }, signal)).lost;
  }

  /** Notes that a run has backed these volumes up at one instant, or why it has not. Needs feature level 4. */
  async noteGroupRun(
    volumes: readonly VolumeNumber[],
    failure: string | undefined,
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#call('registry.group-run-note', { volumes, failure }, signal);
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
    await this.#call('registry.job-end', { worker, job, due, ...why }, signal);
  }
}
