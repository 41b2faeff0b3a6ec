/** Ends the containers of volumes that this host lost while it was cut off. fuse-mount/src/fencing/fences.ts says why. */
import { HoldfastError } from '@holdfast/protocol';
import { Rounds } from '@holdfast/waiting';
import type { EngineClient } from './engine.ts';
import type { DriverLog } from './log.ts';
import type { Mounts } from './mounts.ts';

/** Milliseconds between two looks for fences, and after one that failed. */
const LOOK_MS = 250;
const AGAIN_MS = 2_000;

/** A volume in which nothing can be opened or changed on this host, until the fence is lifted. */
export interface FencedVolume {
  /** All by which containers may know it. */
  readonly names: readonly string[];
  lift(): void;
}

/** What {@link FencedContainers} works with. */
export interface FencedContainersParts {
  /** `mounted`: the volumes that containers of this host have. */
  readonly fenced: (
    signal: AbortSignal,
    mounted: readonly string[],
  ) => Promise<readonly FencedVolume[]>;
  readonly engine: EngineClient | undefined;
  readonly mounts: Pick<Mounts, 'count' | 'volumes'>;
  readonly log: DriverLog;
}

/** Kills them, lifts the fences, and starts those again that have a restart policy. Swarm replaces its tasks by itself. */
export class FencedContainers {
  readonly #parts: FencedContainersParts;
  readonly #rounds = new Rounds((signal) => this.#round(signal));
  /** Killed, and to be started when the fences are lifted. */
  readonly #toStart = new Set<string>();

  constructor(parts: FencedContainersParts) {
    this.#parts = parts;
  }

  start(): void {
    this.#rounds.start();
  }

  /** Resolves when the look under way has ended. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  async #round(signal: AbortSignal): Promise<number> {
    const { fenced, mounts, log } = this.#parts;
    try {
      const volumes = await fenced(signal, mounts.volumes);
      const ends = await Promise.allSettled(volumes.map((volume) => this.#clear(volume)));
      for (const end of ends) if (end.status === 'rejected') throw end.reason;
    } catch (error) {
      log.warn({ event: 'fence.kept', reason: String(error) });
      return AGAIN_MS;
    }
    // Not awaited: a start may wait long for its volume.
    for (const id of this.#toStart) void this.#startAgain(id);
    this.#toStart.clear();
    return LOOK_MS;
  }

  async #clear(volume: FencedVolume): Promise<void> {
    for (const name of volume.names) await this.#killUsers(name);
    volume.lift();
  }

  async #killUsers(volume: string): Promise<void> {
    const { engine, mounts } = this.#parts;
    const users = await engine?.usersOf(volume).catch((error: unknown) => {
      // A host may have no engine at all.
      if (mounts.count(volume) > 0) throw error;
    });
    if (engine !== undefined && users !== undefined)
      await Promise.all(users.map((id) => this.#kill(engine, id, volume)));
  }

  async #kill(engine: EngineClient, id: string, volume: string): Promise<void> {
    try {
      const { name, hasRestartPolicy } = await engine.inspect(id);
      await engine.kill(id).catch((error: unknown) => {
        // It may end all the same, and the next look would not find it.
        if (hasRestartPolicy && !hasEnded(error)) this.#toStart.add(id);
        throw error;
      });
      if (hasRestartPolicy) this.#toStart.add(id);
      const reason = 'this host was cut off, and other hosts may have changed the volume since';
      this.#parts.log.warn({ event: 'container.killed', container: name, volume, reason });
    } catch (error) {
      if (!hasEnded(error)) throw error;
    }
  }

  async #startAgain(id: string): Promise<void> {
    try {
      await this.#parts.engine?.start(id);
    } catch (error) {
      // Mostly, another host has the volume now. The engine keeps the reason with the container.
      this.#parts.log.warn({ event: 'container.left-stopped', id, reason: String(error) });
    }
  }
}

/** Whether the engine has refused a call because the container had ended. */
function hasEnded(error: unknown): boolean {
  return error instanceof HoldfastError && ['NOT_FOUND', 'CONFLICT'].includes(error.code);
}
