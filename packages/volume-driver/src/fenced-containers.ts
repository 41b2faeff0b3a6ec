/** Ends the containers of volumes that this host has lost, when the watch of its attachments says so. */
import type { OwnContainers } from '@holdfast/attachment';
import type { MountCountsView } from '@holdfast/attachment/mount-counts';
import { HoldfastError } from '@holdfast/protocol';
import type { EngineClient } from './engine.ts';
import type { DriverLog } from './log.ts';

/** What {@link FencedContainers} works with. */
export interface FencedContainersParts {
  readonly engine: EngineClient | undefined;
  readonly mounts: Pick<MountCountsView, 'count'>;
  readonly log: DriverLog;
}

/** Kills them, and starts those again that have a restart policy. Swarm replaces its tasks by itself. */
export class FencedContainers implements OwnContainers {
  readonly #parts: FencedContainersParts;
  /** Killed, and to be started again, each with the volume that it was killed for. */
  readonly #toStart = new Map<string, string>();

  constructor(parts: FencedContainersParts) {
    this.#parts = parts;
  }

  cleared(volumes: readonly string[]): void {
    for (const [id, volume] of this.#toStart) {
      if (!volumes.includes(volume)) continue;
      this.#toStart.delete(id);
      // Not awaited: a start may wait long for its volume.
      void this.#startAgain(id);
    }
  }

  async end(volume: string): Promise<void> {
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
        if (hasRestartPolicy && !hasEnded(error)) this.#toStart.set(id, volume);
        throw error;
      });
      if (hasRestartPolicy) this.#toStart.set(id, volume);
      const reason =
        'this host was cut off or has lost the mount, and other hosts may have changed the volume since';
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
