/** Runs the hooks of this host's containers, and remembers on disk which of them are owed a post hook. */
import { randomUUID } from 'node:crypto';
import { StateFile } from '@holdfast/durable/state-file';
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';
import { type Log, pause, withDeadline } from '@holdfast/runtime';
import { z } from 'zod';
import type { HookContainer, HookContainers } from './containers.ts';
import { endProcesses } from './end-processes.ts';
import { declaredHooks, requiresPreHook } from './labels.ts';

const VERSION = 1;
/** Milliseconds between two tries of a post hook that cannot be started. */
const RETRY_MS = 3_000;

/** It has no command, which is read from the container again. `variable` marks the processes of its hooks. */
const DEBT = z.object({ container: z.string(), volume: z.string(), variable: z.string() });
type Debt = z.infer<typeof DEBT>;

/** What has gone wrong with a hook, if anything. */
export interface HookResult {
  readonly failure?: string;
  /** It may not have run, because the engine could not be reached, or has refused it. */
  readonly obstacle?: 'outage' | 'refusal';
}

/** A container whose pre hook has ended. */
export interface ContainerHold {
  readonly failure: string | undefined;
  /** The container wants no snapshot without its pre hook. */
  readonly isRequired: boolean;
  /** Resolves after the first try of the post hook, or at once while another snapshot holds the container. */
  release(): Promise<HookResult>;
}

/** What {@link HeldContainers} works with. */
export interface HeldContainersOptions {
  readonly containers: HookContainers;
  /** A file that outlives a boot, in a directory that exists. */
  readonly path: string;
  readonly log: Log;
}

interface Held {
  readonly debt: Debt;
  readonly pre: Promise<HookResult>;
  holders: number;
  /** The first try, from when it has begun. */
  post?: Promise<HookResult>;
}

/**
 * Snapshots that overlap share one run of a container's hooks. Otherwise the post hook for one of its volumes would undo the pre
 * hook for another, or, taking turns, two snapshots could wait for each other.
 */
export class HeldContainers {
  readonly #options: HeldContainersOptions;
  readonly #file: StateFile;
  readonly #held = new Map<string, Held>();
  readonly #stop = new AbortController();

  constructor(options: HeldContainersOptions) {
    this.#options = options;
    this.#file = new StateFile(options.path, VERSION);
  }

  /** Runs the post hooks that an earlier process owes. Call it once, before all else. Throws NEWER_FORMAT and CORRUPT. */
  payDebts(): { readonly volume: string; readonly result: Promise<HookResult> }[] {
    const { log, path } = this.#options;
    const debts = z.array(DEBT).safeParse(this.#file.read(log) ?? []).data;
    if (debts === undefined) throw new HoldfastError('CORRUPT', `${path} is damaged; remove it`);
    return debts.map((debt) => {
      // A hook of that process may still be running.
      const pre = endProcesses(debt.variable).then(() => ({}));
      const held: Held = { debt, pre, holders: 0 };
      this.#held.set(debt.container, held);
      held.post = this.#post(held);
      return { volume: debt.volume, result: held.post };
    });
  }

  /** Runs a container's pre hook, unless it is held already. Never throws. */
  async hold(container: HookContainer, volume: string): Promise<ContainerHold> {
    const { id, name, labels, misplaced } = container;
    const isRequired = requiresPreHook({ ...misplaced?.labels, ...labels });
    try {
      // Neither hook runs while a label is wrong: it may be the one that was to undo the other.
      declaredHooks(labels, misplaced);
      for (let earlier = this.#held.get(id); earlier?.post; earlier = this.#held.get(id)) {
        const { failure } = await earlier.post;
        if (this.#held.get(id) === earlier) return { failure, isRequired, release: nothing };
      }
      const held = this.#held.get(id) ?? this.#begin(container, volume);
      held.holders += 1;
      const release = async (): Promise<HookResult> => {
        held.holders -= 1;
        if (held.holders === 0) held.post = this.#post(held);
        return held.post ?? {};
      };
      return { failure: (await held.pre).failure, isRequired, release };
    } catch (error) {
      const failure = `no hook of ${name} has run: ${describeFailure(error)}`;
      return { failure, isRequired, release: nothing };
    }
  }

  /** Ends the pre hooks under way, and the retries of post hooks, which the next process takes up. */
  stop(): void {
    this.#stop.abort();
  }

  /** Throws DISK_FAILED, and then nothing has run. */
  #begin(container: HookContainer, volume: string): Held {
    const debt = { container: container.id, volume, variable: `HOLDFAST_HOOK=${randomUUID()}` };
    this.#file.write([...this.#debts(), debt]);
    const held = { debt, pre: this.#run(container, 'pre', debt), holders: 0 };
    this.#held.set(container.id, held);
    return held;
  }

  #debts(): Debt[] {
    return Array.from(this.#held.values(), ({ debt }) => debt);
  }

  async #post({ debt, pre }: Held): Promise<HookResult> {
    // A container in which nothing can be run has nothing to undo.
    const isOwed = (await pre).obstacle !== 'refusal';
    const result = await this.#tryPost(debt);
    if (isOwed && result.obstacle !== undefined) {
      void this.#retry(debt); // never rejects
      return { failure: `${result.failure}; it is tried again` };
    }
    this.#settle(debt);
    return isOwed ? result : {};
  }

  async #retry(debt: Debt): Promise<void> {
    const { signal } = this.#stop;
    do {
      await pause(RETRY_MS, signal);
      if (signal.aborted) return;
    } while ((await this.#tryPost(debt)).obstacle !== undefined);
    this.#settle(debt);
  }

  #settle({ container }: Debt): void {
    this.#held.delete(container);
    try {
      this.#file.write(this.#debts());
    } catch (error) {
      // The next process runs the post hook once more.
      this.#options.log.warn({ event: 'hook.unsettled', container, error });
    }
  }

  async #tryPost(debt: Debt): Promise<HookResult> {
    try {
      const container = await this.#options.containers.find(debt.container);
      return container === undefined ? {} : await this.#run(container, 'post', debt);
    } catch (error) {
      return { failure: `a post hook cannot run: ${describeFailure(error)}`, obstacle: 'outage' };
    }
  }

  /** What a hook prints goes only to this host's log: viewers read the failure. */
  async #run(container: HookContainer, kind: 'pre' | 'post', debt: Debt): Promise<HookResult> {
    const { containers, log } = this.#options;
    const { variable, volume } = debt;
    const hook = `the ${kind} hook of ${container.name}`;
    let late: AbortSignal | undefined;
    try {
      const { [kind]: words, limitMs } = declaredHooks(container.labels);
      if (words === undefined) return {};
      const { status, output } = await withDeadline(hook, limitMs, (limit) => {
        late = limit;
        const signal = kind === 'pre' ? AbortSignal.any([limit, this.#stop.signal]) : limit;
        return containers.exec(container, { words, variable, signal });
      });
      if (status === 0) return {};
      log.warn({ event: 'hook.failed', hook, volume, status, output });
      return { failure: `${hook} ended with status ${status}` };
    } catch (error) {
      const isRefused = error instanceof HoldfastError && error.kind !== 'outage';
      // It must not take its lock after the post hook has run.
      if (!isRefused) await endProcesses(variable).catch(() => {});
      if (late?.aborted && codeOf(error) === 'DEADLINE')
        return { failure: `${hook} took longer than holdfast.hook.timeout, and was killed` };
      const obstacle = isRefused ? 'refusal' : 'outage';
      return { failure: `${hook} cannot run: ${describeFailure(error)}`, obstacle };
    }
  }
}

async function nothing(): Promise<HookResult> {
  return {};
}
