/** Tells the cluster which projects use its volumes, so that it knows that on every host, and after their containers are gone. */
import { codeOf, VOLUME_PROJECTS_MAX } from '@holdfast/protocol';
import { interruptible, type Rounds, type Workers } from '@holdfast/runtime';
import type { VolumeBackend } from './backend.ts';
import { isDriver } from './engine.ts';
import type { EngineApi } from './engine-api.ts';
import { projectsByVolume, usesOnHost } from './project-volumes.ts';

/** Milliseconds between two looks while containers start, and after a failure. */
const LOOK_MS = 2_000;
/** Milliseconds between two rounds that have nothing to do. */
const IDLE_MS = 60_000;

/** What {@link ProjectNotes} works with. */
export interface ProjectNotesParts {
  readonly engine: Pick<EngineApi, 'call'>;
  readonly driverName: string;
  readonly backend: Pick<VolumeBackend, 'list' | 'notesProjects' | 'noteProjects'>;
  readonly workers: Workers;
}

/** Asks the engine only after something has changed there. */
export class ProjectNotes {
  readonly #parts: ProjectNotesParts;
  readonly #rounds: Rounds;
  /** The second look finds what the engine has noted only after its call was answered. */
  #looksOwed = 0;

  constructor(parts: ProjectNotesParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('projects', LOOK_MS, (signal) =>
      interruptible(this.#round(signal), signal),
    );
  }

  start(): void {
    this.#rounds.start();
  }

  /** Gives up the look under way. */
  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** An engine has started, or has made or mounted a volume. */
  request(): void {
    if (this.#looksOwed === 0) this.#rounds.wake();
    this.#looksOwed = 2;
  }

  async #round(signal: AbortSignal): Promise<number> {
    if (this.#looksOwed === 0) return IDLE_MS;
    // The cluster's level is not known yet, or its upgrade is not finished.
    if (!this.#parts.backend.notesProjects()) return LOOK_MS;
    this.#looksOwed -= 1;
    await this.#look(signal).catch((error: unknown) => {
      this.#looksOwed ||= 1;
      throw error;
    });
    return LOOK_MS;
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { engine, driverName, backend } = this.#parts;
    const uses = (await usesOnHost(engine)).filter(({ driver }) => isDriver(driverName, driver));
    if (uses.length === 0) return;
    const seen = projectsByVolume(uses);
    for (const { name, projects: noted = [] } of await backend.list(signal)) {
      const projects = (seen.get(name) ?? []).slice(0, VOLUME_PROJECTS_MAX);
      if (projects.every((project) => noted.includes(project))) continue;
      await backend.noteProjects(name, projects, signal).catch((error: unknown) => {
        if (codeOf(error) !== 'NOT_FOUND') throw error;
      });
    }
  }
}
