/** Knows which containers of this host use which volume, for the host's reports. */
import { setTimeout as delay } from 'node:timers/promises';
import type { MountCountsView } from '@holdfast/attachment/mount-counts';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import type { ContainerUse } from '@holdfast/history/reports/report';
import type { EngineClient } from './engine.ts';

/** Milliseconds for which the engine's answer is used again, if there was no Mount or Unmount. A rename shows after that. */
const VALID_MS = 60_000;
/** Milliseconds after a Mount in which the engine is asked each time: it lists a container only once that runs. */
const STARTING_MS = 30_000;
/** Milliseconds that a report waits for the engine. */
const ANSWER_MS = 2_000;

/** Asks the engine seldom, and never while no volume is mounted. */
export class ContainerUses {
  readonly #engine: Pick<EngineClient, 'containerUses'>;
  readonly #mounts: Pick<MountCountsView, 'volumes' | 'changes'>;
  readonly #clock: () => number;
  #uses: ContainerUse[] = [];
  #changes = -1;
  #changedMs = 0;
  #askedMs = 0;
  #asking: Promise<void> | undefined;

  /** @param clock Milliseconds that only grow. */
  constructor(
    engine: Pick<EngineClient, 'containerUses'>,
    mounts: Pick<MountCountsView, 'volumes' | 'changes'>,
    clock = () => performance.now(),
  ) {
    this.#engine = engine;
    this.#mounts = mounts;
    this.#clock = clock;
  }

  /** The uses of the volumes that are mounted. An engine that is slow or away is not waited for: its last answer counts. */
  async list(): Promise<ContainerUse[]> {
    const nowMs = this.#clock();
    const mounted = new Set(this.#mounts.volumes);
    if (this.#mounts.changes !== this.#changes) this.#changedMs = nowMs;
    this.#changes = this.#mounts.changes;
    const isDue = nowMs - this.#changedMs < STARTING_MS || nowMs - this.#askedMs > VALID_MS;
    if (mounted.size > 0 && isDue && this.#asking === undefined) {
      this.#askedMs = nowMs;
      this.#asking = this.#ask();
      await Promise.race([this.#asking, delay(ANSWER_MS, undefined, { ref: false })]);
    }
    return this.#uses
      .filter(({ volume }) => mounted.has(volume))
      .slice(0, HISTORY_LIMITS.reportedContainersMax);
  }

  async #ask(): Promise<void> {
    this.#uses = await this.#engine.containerUses().catch(() => this.#uses);
    this.#asking = undefined;
  }
}
