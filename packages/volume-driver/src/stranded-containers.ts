/** Restarts containers that ran on while Holdfast was stopped. They keep its old mount, where every call is ENOTCONN for good. */
import { statfs } from 'node:fs/promises';
import { type ContainerMount, mountsOfContainers } from '@holdfast/attachment/container-mounts';
import type { MountRoot } from '@holdfast/attachment/mount-root';
import { interruptible, type OnFailure, type Rounds, type Workers } from '@holdfast/runtime';
import type { EngineClient } from './engine.ts';
import type { DriverLog } from './log.ts';

/** Milliseconds between two looks, and after one that came too early or failed. */
const LOOK_MS = 60_000;
const AGAIN_MS = 5_000;

/** What {@link StrandedContainers} works with. */
export interface StrandedContainersParts {
  readonly engine: EngineClient;
  readonly mountRoot: MountRoot;
  readonly log: DriverLog;
  readonly workers: Workers;
}

/** Kills only Swarm's tasks and containers with a restart policy. Others may have work in memory, and are named in the log. */
export class StrandedContainers {
  readonly #parts: StrandedContainersParts;
  readonly #rounds: Rounds;
  readonly #ending = new Set<string>();

  constructor(parts: StrandedContainersParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('stranded-containers', AGAIN_MS, this.#look.bind(this));
  }

  start(): void {
    this.#rounds.start();
  }

  /** Resolves when the look under way has ended. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  async #look(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const own = await this.#parts.mountRoot.entry();
    if (own === undefined) return AGAIN_MS;
    let pauseMs = LOOK_MS;
    const done = new Set<string>();
    for (const mount of mountsOfContainers()) {
      if (mount.device === own.device || done.has(mount.id) || signal.aborted) continue;
      try {
        if (!(await this.#isStranded(mount, signal))) continue;
        done.add(mount.id);
        await this.#rescue(mount);
      } catch (error) {
        failed(error);
        pauseMs = AGAIN_MS;
      }
    }
    return pauseMs;
  }

  async #isStranded({ id, volume, path }: ContainerMount, signal: AbortSignal): Promise<boolean> {
    if (this.#ending.has(id)) return false;
    const users = await this.#parts.engine.usersOf(volume);
    return users.includes(id) && interruptible(isDead(path), signal);
  }

  async #rescue({ id, volume }: ContainerMount): Promise<void> {
    const { engine, log } = this.#parts;
    const { name: container, hasRestartPolicy, isTask, isPaused } = await engine.inspect(id);
    const reason = 'Holdfast was stopped while it ran: it needs a restart to get its volume back';
    if (isPaused || (!hasRestartPolicy && !isTask)) {
      log.error({ event: 'container.stranded', container, volume, reason });
      return;
    }
    log.warn({ event: 'container.killed', container, volume, reason });
    this.#ending.add(id);
    // Not awaited: a start may wait long for its volume. After an outage, GivenUpContainers tries again.
    (isTask ? engine.kill(id) : engine.restart(id))
      .finally(() => this.#ending.delete(id))
      .catch((error: unknown) => {
        log.warn({ event: 'container.not-restarted', container, reason: String(error) });
      });
  }
}

function isDead(path: string): Promise<boolean> {
  return statfs(path).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOTCONN',
  );
}
