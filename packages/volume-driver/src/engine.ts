/** Asks the Docker Engine for its containers, and makes the driver known to it. */
import { createInterface } from 'node:readline';
import type { EngineView } from '@holdfast/attachment';
import type { HookContainer } from '@holdfast/attachment/hooks/containers';
import type { ContainerUse } from '@holdfast/history/reports/report';
import { HoldfastError } from '@holdfast/protocol';
import type { Workers } from '@holdfast/runtime';
import { z } from 'zod';
import type { EngineApi } from './engine-api.ts';
import type { DriverLog } from './log.ts';

/** Milliseconds between attempts to reach an engine that is not there. */
const RETRY_MS = 1_000;
const RETRY_MS_MAX = 2_000;

const containersSchema = z.array(
  z.object({
    Id: z.string(),
    Names: z.array(z.string()).nullish(),
    Labels: z.record(z.string(), z.string()).nullish(),
    State: z.string().optional(),
    Mounts: z
      .array(
        z.object({ Type: z.string(), Name: z.string().optional(), Driver: z.string().optional() }),
      )
      .nullish(),
  }),
);
const containerSchema = z.object({
  Name: z.string(),
  State: z.object({ Paused: z.boolean().optional() }).optional(),
  Config: z.object({ Labels: z.record(z.string(), z.string()).nullish() }).optional(),
  HostConfig: z.object({ RestartPolicy: z.object({ Name: z.string() }) }),
});
const eventSchema = z.object({ Actor: z.object({ ID: z.string() }) });
const infoSchema = z.object({ LiveRestoreEnabled: z.boolean().optional() });

/** Whether the engine means the driver of this name: it calls a managed plugin `holdfast:latest`. */
export function isDriver(name: string, said: string | undefined): boolean {
  return said === name || said === `${name}:latest`;
}

/** A name with a second slash is that of a link from another container. */
function nameOf({ Id, Names }: z.infer<typeof containersSchema>[number]): string {
  return (Names?.find((one) => one.lastIndexOf('/') === 0)?.slice(1) ?? Id).slice(0, 256);
}

/** The Docker Engine of this host, through its own API socket. */
export class EngineClient {
  readonly #api: EngineApi;
  readonly #driverName: string;

  constructor(api: EngineApi, driverName: string) {
    this.#api = api;
    this.#driverName = driverName;
  }

  /** Makes the engine look for its volume drivers: Swarm's scheduler knows only those it has used. */
  async discoverDrivers(): Promise<void> {
    await this.#api.call('GET', '/volumes');
  }

  /** UNREACHABLE or DEADLINE when no engine answers. */
  async view(): Promise<EngineView> {
    const [info, containers] = await Promise.all([
      this.#api.call('GET', '/info').then((answer) => infoSchema.parse(answer)),
      this.#api.activeContainers().then((answer) => containersSchema.parse(answer)),
    ]);
    const mounts = containers.flatMap((container) => container.Mounts ?? []);
    const own = mounts.filter(({ Driver }) => isDriver(this.#driverName, Driver));
    return {
      hasLiveRestore: info.LiveRestoreEnabled ?? false,
      volumesInUse: new Set(own.flatMap(({ Name }) => (Name === undefined ? [] : [Name]))),
    };
  }

  /** Ids of the containers that have processes, and this volume. Throws as {@link view}. */
  async usersOf(volume: string): Promise<string[]> {
    return (await this.containersWith(volume)).map(({ id }) => id);
  }

  /** As {@link usersOf}, with their names and labels. */
  async containersWith(volume: string): Promise<HookContainer[]> {
    return containersSchema
      .parse(await this.#api.activeContainers())
      .filter(({ State }) => State !== 'restarting')
      .filter(({ Mounts }) =>
        Mounts?.some(({ Name, Driver }) => Name === volume && isDriver(this.#driverName, Driver)),
      )
      .map((one) => ({ id: one.Id, name: nameOf(one), labels: one.Labels ?? {} }));
  }

  /** The containers that run or are paused, once for each of their volumes of this driver. Throws as {@link view}. */
  async containerUses(): Promise<ContainerUse[]> {
    const containers = containersSchema.parse(await this.#api.activeContainers());
    return containers.flatMap((container) => {
      const [{ Labels, Mounts }, name] = [container, nameOf(container)];
      const service = Labels?.['com.docker.swarm.service.name']?.slice(0, 256);
      const own = (Mounts ?? []).filter(({ Driver }) => isDriver(this.#driverName, Driver));
      const volumes = new Set(own.flatMap(({ Name }) => Name ?? []));
      return [...volumes].map((volume) => ({ volume, name, ...(service && { service }) }));
    });
  }

  /** `isTask`: it belongs to a Swarm service. NOT_FOUND. */
  async inspect(id: string): Promise<{
    name: string;
    labels: HookContainer['labels'];
    hasRestartPolicy: boolean;
    isTask: boolean;
    isPaused: boolean;
  }> {
    const { Name, State, Config, HostConfig } = containerSchema.parse(
      await this.#api.call('GET', `/containers/${id}/json`),
    );
    return {
      name: Name.slice(1),
      labels: Config?.Labels ?? {},
      hasRestartPolicy: !['', 'no'].includes(HostConfig.RestartPolicy.Name),
      isTask: Config?.Labels?.['com.docker.swarm.task.id'] !== undefined,
      isPaused: State?.Paused === true,
    };
  }

  /** Resolves when its processes have ended; the engine does not restart it. NOT_FOUND or CONFLICT: it had ended. */
  async kill(id: string): Promise<void> {
    await this.#api.call('POST', `/containers/${id}/kill`);
  }

  /** Kills a container and starts it. The engine goes on with that when the caller ends. Throws as {@link start}. */
  async restart(id: string): Promise<void> {
    await this.#api.call('POST', `/containers/${id}/restart?t=0`);
  }

  /** Starts a container; throws with the engine's words when it does not. */
  async start(id: string): Promise<void> {
    await this.#api.call('POST', `/containers/${id}/start`);
  }

  /**
   * Resolves when the engine reports, from now on, that it has mounted the volume for a container that starts, or for `docker cp`.
   * It does not report the Mount by which it populates a volume. Rejects when there is no engine, when it ends, and by `signal`.
   */
  async untilMounted(volume: string, signal: AbortSignal): Promise<void> {
    const filters = JSON.stringify({ type: ['volume'], event: ['mount'] });
    // With `since`, the engine also sends what happens while this request is on its way.
    const query = new URLSearchParams({ filters, since: (Date.now() / 1000).toFixed(3) });
    const response = await this.#api.open('GET', `/events?${query}`, signal);
    try {
      for await (const line of createInterface({ input: response }))
        if (eventSchema.parse(JSON.parse(line)).Actor.ID === volume) return;
    } finally {
      response.destroy();
    }
    throw new HoldfastError('UNREACHABLE', 'the engine has ended');
  }

  /**
   * Resolves when the engine that answers now has gone: holds its event stream open, with a filter
   * that lets nothing frequent through. Throws UNREACHABLE when there is none.
   */
  async untilGone(signal: AbortSignal): Promise<void> {
    const filters = JSON.stringify({ type: ['daemon'] });
    const response = await this.#api.open(
      'GET',
      `/events?filters=${encodeURIComponent(filters)}`,
      signal,
    );
    response.resume();
    await new Promise<void>((resolve) => {
      response.once('close', () => resolve());
    });
  }
}

/**
 * Until `signal` fires: introduces the driver to every engine that comes up on this host, one after
 * the other. Needed because an engine without a volume of this driver does not look for it by itself,
 * and its Swarm then places no task that wants one on this host. An engine answers when it has started its containers.
 */
export function introduceToEngines(
  engine: EngineClient,
  { log, workers }: { readonly log: DriverLog; readonly workers: Workers },
  until: AbortSignal,
  { onIntroduced, onGone }: { readonly onIntroduced: () => void; readonly onGone: () => void },
): Promise<void> {
  const round = async (signal: AbortSignal): Promise<number> => {
    try {
      await engine.discoverDrivers();
      log.info({ event: 'engine.introduced' });
      onIntroduced();
      await engine.untilGone(signal).finally(() => {
        if (!signal.aborted) onGone();
      });
      return RETRY_MS;
    } catch (error) {
      // An engine is started by others and may never come: retried for ever, at a bounded pace.
      log.debug({ event: 'engine.absent', reason: String(error) });
      return RETRY_MS_MAX;
    }
  };
  return workers.add('engine-watch', RETRY_MS, round).runUntil(until);
}
