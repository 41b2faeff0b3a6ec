/** Calls about the commands that containers run around a scheduled snapshot. */
import {
  type HookOrder,
  type HookProgress,
  type HookReport,
  type HookWish,
  levelOf,
} from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';
import { type CallRegistry, registryCaller } from './registry-calls.ts';

const LONG = { isLongPoll: true };

/** Both calls wait up to 4 s for news, and throw outages. */
export class HookCalls {
  readonly #cluster: Pick<Cluster, 'map' | 'ready'>;
  readonly #call: CallRegistry;

  constructor(cluster: Pick<Cluster, 'callLeader' | 'map' | 'ready'>) {
    this.#cluster = cluster;
    this.#call = registryCaller(cluster);
  }

  /** For the taker of a snapshot. FORBIDDEN except for peers and administrators. */
  async ask(wish: HookWish, signal?: AbortSignal): Promise<HookProgress> {
    if (!(await this.#hasHooks(signal))) return { state: 'none' };
    return this.#call('registry.hooks-ask', wish, signal, LONG);
  }

  /** For a driver. Undefined at once while the cluster's feature level has no hooks. */
  async poll(report: HookReport, signal: AbortSignal): Promise<readonly HookOrder[] | undefined> {
    if (!(await this.#hasHooks(signal))) return undefined;
    return (await this.#call('registry.hooks-poll', report, signal, LONG)).orders;
  }

  async #hasHooks(signal: AbortSignal | undefined): Promise<boolean> {
    await this.#cluster.ready(signal);
    return levelOf(this.#cluster.map) >= 3;
  }
}
