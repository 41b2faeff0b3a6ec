/** Restarts containers that ran on while Holdfast was stopped. They keep its old mount, where every call is ENOTCONN for good. */
import { statfs } from 'node:fs/promises';
import { interruptible, Rounds } from '@holdfast/waiting';
import { type ContainerMount, mountsOfContainers } from './container-mounts.ts';
import type { EngineClient } from './engine.ts';
import type { DriverLog } from './log.ts';
import type { MountRoot } from './mount-root.ts';

/** Milliseconds between two looks, and after one that came too early or failed. */
const LOOK_MS = 60_000;
const AGAIN_MS = 5_000;

/** What {@link StrandedContainers} works with. */
export interface StrandedContainersParts {
  readonly engine: EngineClient;
  readonly mountRoot: MountRoot;
  readonly log: DriverLog;
}

/** Kills only Swarm's tasks and containers with a restart policy. Others may have work in memory, and are named in the log. */
export class StrandedContainers {
  readonly #parts: StrandedContainersParts;
  readonly #rounds = new Rounds((signal) => this.#look(signal).catch(() => AGAIN_MS));

  constructor(parts: StrandedContainersParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#rounds.start();
  }

  /** Resolves when the look under way has ended. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  async #look(signal: AbortSignal): Promise<number> {
    const own = await this.#parts.mountRoot.entry();
    if (own === undefined) return AGAIN_MS;
    let pauseMs = LOOK_MS;
    for (const mount of mountsOfContainers()) {
      if (mount.device === own.device || signal.aborted) continue;
      await this.#rescue(mount, signal).catch((error: unknown) => {
        this.#parts.log.debug({ event: 'container.not-rescued', reason: String(error) });
        pauseMs = AGAIN_MS;
      });
    }
    return pauseMs;
  }

  async #rescue({ id, volume, path }: ContainerMount, signal: AbortSignal): Promise<void> {
    const { engine, log } = this.#parts;
    if (!(await engine.usersOf(volume)).includes(id)) return;
    if (!(await interruptible(isDead(path), signal))) return;
    const { name: container, hasRestartPolicy, isTask } = await engine.inspect(id);
    const reason = 'Holdfast was stopped while it ran: it needs a restart to get its volume back';
    if (!hasRestartPolicy && !isTask) {
      log.error({ event: 'container.stranded', container, volume, reason });
      return;
    }
    await engine.kill(id);
    log.warn({ event: 'container.killed', container, volume, reason });
    if (isTask) return;
    // Not awaited: a start may wait long for its volume.
    engine.start(id).catch((error: unknown) => {
      log.warn({ event: 'container.left-stopped', id, reason: String(error) });
    });
  }
}

function isDead(path: string): Promise<boolean> {
  return statfs(path).then(
    () => false,
    ({ code }: NodeJS.ErrnoException) => code === 'ENOTCONN',
  );
}
