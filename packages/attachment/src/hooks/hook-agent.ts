/** Takes the leader's orders to run hooks, and tells how far they are. */
import { randomUUID } from 'node:crypto';
import type { ClusterClient } from '@holdfast/client';
import {
  describeFailure,
  HOOK_FAILURE_MAX,
  HOOK_TIMES,
  type HookOrder,
  type HookRun,
} from '@holdfast/protocol';
import { type Rounds, type Workers, withDeadline } from '@holdfast/runtime';
import { HeldContainers, type HeldContainersOptions } from './held-containers.ts';
import { mentionsHooks } from './labels.ts';

/** Milliseconds between two looks while no volume is in use, and after a call that has failed. */
const IDLE_MS = 500;
/** Milliseconds that a snapshot waits for the engine to tell its containers. */
const LIST_MS = 10_000;

/** What {@link HookAgent} works with. */
export interface HookAgentOptions extends HeldContainersOptions {
  readonly cluster: Pick<ClusterClient['hooks'], 'poll'>;
  /** This host's name in the cluster. */
  readonly host: string;
  readonly workers: Workers;
}

interface LocalRun {
  told: HookRun;
  readonly released: PromiseWithResolvers<void>;
}

/** One for each driver. An order names only a volume. */
export class HookAgent {
  readonly #options: HookAgentOptions;
  readonly #id = randomUUID();
  readonly #held: HeldContainers;
  readonly #rounds: Rounds;
  /** By id, until the leader has heard that they are done. */
  readonly #runs = new Map<string, LocalRun>();
  readonly #working = new Set<Promise<void>>();
  /** Ends the call under way, whose report is out of date. */
  #news = new AbortController();
  #silence: NodeJS.Timeout | undefined;

  constructor(options: HookAgentOptions) {
    this.#options = options;
    this.#held = new HeldContainers(options);
    this.#rounds = options.workers.add('hooks', IDLE_MS, (signal) => this.#poll(signal));
  }

  /** Begins with the post hooks that an earlier process owes. Throws as `HeldContainers.payDebts`. */
  start(): void {
    for (const { volume, result } of this.#held.payDebts())
      this.#add({ id: randomUUID(), volume, state: 'post' }, async (run) =>
        this.#fail(run, [await result]),
      );
    this.#rounds.start();
  }

  /** Resolves when the post hooks have been tried. */
  async close(): Promise<void> {
    await this.#rounds.stop();
    clearTimeout(this.#silence);
    this.#held.stop();
    for (const { released } of this.#runs.values()) released.resolve();
    await Promise.all(this.#working);
  }

  async #poll(stopped: AbortSignal): Promise<number> {
    const { cluster, containers, host } = this.#options;
    if (this.#runs.size === 0 && !containers.hasVolumes()) return IDLE_MS;
    const news = new AbortController();
    this.#news = news;
    const runs = Array.from(this.#runs.values(), ({ told }) => told);
    const orders = await cluster
      .poll({ host, driver: this.#id, runs }, AbortSignal.any([stopped, news.signal]))
      .catch((error: unknown) => {
        if (!news.signal.aborted) throw error;
      });
    if (orders === undefined) return news.signal.aborted ? 0 : IDLE_MS;
    for (const { id, state } of runs) if (state === 'done') this.#runs.delete(id);
    this.#follow(orders);
    return 0;
  }

  #follow(orders: readonly HookOrder[]): void {
    for (const [id, { released }] of this.#runs)
      if (!orders.some((order) => order.id === id)) released.resolve();
    for (const order of orders)
      if (!this.#runs.has(order.id)) this.#add({ ...order, state: 'pre' }, (run) => this.#do(run));
    clearTimeout(this.#silence);
    if (orders.length > 0) this.#silence = setTimeout(() => this.#giveUp(), HOOK_TIMES.silentMs);
  }

  /** No container stays held for a leader that may never answer. */
  #giveUp(): void {
    const failure =
      'the leader could not be reached, so the post hooks ran, perhaps before the snapshot';
    for (const run of this.#runs.values()) {
      if (run.told.state === 'pre' || run.told.state === 'ready') this.#fail(run, [{ failure }]);
      run.released.resolve();
    }
  }

  #add(told: HookRun, work: (run: LocalRun) => Promise<void>): void {
    const run = { told, released: Promise.withResolvers<void>() };
    this.#runs.set(told.id, run);
    const working = work(run)
      .catch((error: unknown) => this.#fail(run, [{ failure: describeFailure(error) }]))
      .finally(() => {
        this.#working.delete(working);
        this.#tell(run, { state: 'done' });
      });
    this.#working.add(working);
  }

  async #do(run: LocalRun): Promise<void> {
    const { volume } = run.told;
    const users = await withDeadline('the list of containers', LIST_MS, () =>
      this.#options.containers.usersOf(volume),
    );
    const hooked = users.filter(({ labels, misplaced }) =>
      mentionsHooks({ ...misplaced?.labels, ...labels }),
    );
    this.#tell(run, { hasHooks: hooked.length > 0 });
    if (hooked.length === 0) return;
    const holding = hooked.map((container) => this.#held.hold(container, volume));
    // A container does not wait for the slow pre hook of another one once the snapshot is given up.
    const posts = holding.map(async (hold) => {
      await run.released.promise;
      return (await hold).release();
    });
    const holds = await Promise.all(holding);
    this.#fail(run, holds);
    const refusal = holds.find(({ failure, isRequired }) => failure && isRequired)?.failure;
    this.#tell(run, { state: 'ready', refusal: refusal && this.#worded(refusal) });
    await run.released.promise;
    this.#tell(run, { state: 'post' });
    this.#fail(run, await Promise.all(posts));
  }

  #fail(run: LocalRun, results: readonly { readonly failure?: string | undefined }[]): void {
    const failures = results.flatMap(({ failure }) => (failure ? this.#worded(failure) : []));
    if (failures.length === 0) return;
    const all = [run.told.failure ?? [], failures].flat();
    this.#tell(run, { failure: all.join('; ').slice(0, HOOK_FAILURE_MAX) });
  }

  #worded(failure: string): string {
    return `on ${this.#options.host}, ${failure}`.slice(0, HOOK_FAILURE_MAX);
  }

  #tell(run: LocalRun, news: Partial<HookRun>): void {
    run.told = { ...run.told, ...news };
    this.#news.abort();
  }
}
