/** Starts containers that the engine gave up because this driver, or its cluster, was not there yet. */
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';
import { z } from 'zod';
import { isDriver } from './engine.ts';
import type { EngineApi } from './engine-api.ts';
import { STARTED_LATER } from './front/local-answers.ts';
import type { DriverLog } from './log.ts';

/** Milliseconds before a look, and between two while something is left to start: at first, and at most. */
const LOOK_MS = 1_000;
const LOOK_MS_MAX = 15_000;

const listSchema = z.array(
  z.object({
    Id: z.string(),
    Mounts: z.array(z.object({ Driver: z.string().optional() })).nullish(),
  }),
);
const containerSchema = z.object({
  Name: z.string(),
  State: z.object({ Error: z.string(), Running: z.boolean() }),
  HostConfig: z.object({ RestartPolicy: z.object({ Name: z.string() }) }),
});

/**
 * When a host boots, the engine tries once to start the containers that have a restart policy. One that fails then stays
 * off, whatever the policy says. That happens when the engine boots before this driver, as it always does when Holdfast
 * itself is a container, and when too few hosts of the cluster are back.
 */
export class GivenUpContainers {
  readonly #api: EngineApi;
  readonly #driverName: string;
  readonly #log: DriverLog;
  readonly #stop = new AbortController();
  #isRequested = false;
  #pass: Promise<void> | undefined;

  constructor(api: EngineApi, driverName: string, log: DriverLog) {
    this.#api = api;
    this.#driverName = driverName;
    this.#log = log;
  }

  /** Looks soon, and again until no container is left to start. */
  request(): void {
    this.#isRequested = true;
    this.#pass ??= this.#startAll().finally(() => {
      this.#pass = undefined;
    });
  }

  /** The error that the engine gets for a failed Mount. In an outage it also says that the container is started later. */
  noted(error: unknown): unknown {
    if (!(error instanceof HoldfastError) || error.kind !== 'outage') return error;
    this.request();
    const { code, detail } = error;
    return new HoldfastError(code, `${error.message}; ${STARTED_LATER}`, { detail, cause: error });
  }

  /** Ends the looks. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#pass;
  }

  async #startAll(): Promise<void> {
    const { signal } = this.#stop;
    let waitMs = LOOK_MS;
    while (this.#isRequested && !signal.aborted) {
      await pause(waitMs, signal);
      if (signal.aborted) return;
      this.#isRequested = false;
      try {
        const left = await this.#startOnce();
        if (left > 0) this.#isRequested = true;
      } catch (error) {
        // An engine that is only slow is asked again. If it has gone, the next one is asked when it is there.
        if (codeOf(error) === 'DEADLINE') this.#isRequested = true;
        this.#log.debug({ event: 'containers.unknown', reason: String(error) });
      }
      waitMs = Math.min(2 * waitMs, LOOK_MS_MAX);
    }
  }

  /** Resolves to the number of containers that could not be started yet. */
  async #startOnce(): Promise<number> {
    const filters = JSON.stringify({ status: ['created', 'exited'] });
    const path = `/containers/json?all=1&filters=${encodeURIComponent(filters)}`;
    const stopped = listSchema.parse(await this.#api.call('GET', path));
    const own = stopped.filter(({ Mounts }) =>
      Mounts?.some(({ Driver }) => isDriver(this.#driverName, Driver)),
    );
    const results = await Promise.all(own.map(({ Id }) => this.#startIfGivenUp(Id)));
    return results.filter((isStarted) => !isStarted).length;
  }

  /** False when it has to be tried again. */
  async #startIfGivenUp(id: string): Promise<boolean> {
    try {
      const container = containerSchema.parse(
        await this.#api.call('GET', `/containers/${id}/json`),
      );
      if (!this.#isGivenUp(container)) return true;
      await this.#api.call('POST', `/containers/${id}/start`);
      this.#log.info({ event: 'container.started', container: container.Name.slice(1) });
      return true;
    } catch (error) {
      const isGone = error instanceof HoldfastError && error.code === 'NOT_FOUND';
      if (!isGone) this.#log.debug({ event: 'container.unstarted', id, reason: String(error) });
      return isGone;
    }
  }

  /** The engine empties the error when a container starts: one that was stopped since then has none. */
  #isGivenUp({ State, HostConfig }: z.infer<typeof containerSchema>): boolean {
    const isKept = !['', 'no'].includes(HostConfig.RestartPolicy.Name);
    const isOurs =
      State.Error.includes(STARTED_LATER) ||
      State.Error.includes(`volume plugin ${this.#driverName}:`);
    return isKept && isOurs && !State.Running;
  }
}
