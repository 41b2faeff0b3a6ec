/** Finds local Docker volumes of this host: a volume of the cluster can take over their content, and they can hide one. */
import { existsSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { HiddenVolume } from '@holdfast/history/reports/report';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';
import type { EngineApi } from './engine-api.ts';

const volumeSchema = z.object({
  Driver: z.string(),
  Mountpoint: z.string(),
  Options: z.record(z.string(), z.string()).nullish(),
});
const containersSchema = z.array(
  z.object({
    Id: z.string(),
    Names: z.array(z.string()).nullish(),
    Labels: z.record(z.string(), z.string()).nullish(),
    Mounts: z
      .array(
        z.object({
          Name: z.string().optional(),
          Source: z.string().optional(),
          RW: z.boolean().optional(),
        }),
      )
      .nullish(),
  }),
);
type RunningContainer = z.infer<typeof containersSchema>[number];

/** A directory of the host, with the name of the local volume that it is. */
interface Place {
  readonly name?: string;
  readonly directory: string;
}

/** The local volumes of an engine. */
export class LocalVolumes {
  readonly #engine: EngineApi;
  readonly #isContained: boolean;

  /** `isContained`: whether this process has a root directory of its own, as containers have. */
  constructor(engine: EngineApi, isContained = existsSync('/.dockerenv')) {
    this.#engine = engine;
    this.#isContained = isContained;
  }

  /**
   * The directory with a volume's content, when no running container may write to it; otherwise CONFLICT. NOT_FOUND when
   * there is no such volume, or its directory cannot be seen from here. BAD_REQUEST when it is not on a disk of this host.
   */
  async directoryOf(name: string): Promise<string> {
    const { directory, isChosen } = await this.placeOf(name);
    await this.refuseWriters({ name, directory });
    if (await this.#isSeen(directory, isChosen)) return directory;
    const place = dirname(dirname(directory));
    throw new HoldfastError(
      'NOT_FOUND',
      `${directory}, where volume '${name}' lies, is not seen here: when Holdfast runs in a container, give it that directory ('${place}:${place}:ro' among the volumes in docker/compose.yaml), and restart it`,
    );
  }

  /** Where the host has a volume's content, and whether the user chose that directory. NOT_FOUND, BAD_REQUEST as {@link directoryOf}. */
  async placeOf(name: string): Promise<{ readonly directory: string; readonly isChosen: boolean }> {
    const volume = await this.#volume(name);
    const { Driver: driver, Mountpoint: mountpoint } = volume;
    if (driver !== 'local')
      throw new HoldfastError(
        'BAD_REQUEST',
        `volume '${name}' is of the driver '${driver}': only local ones can be taken over`,
      );
    const { device, type = 'none' } = volume.Options ?? {};
    if (device !== undefined && type !== 'none' && type !== '')
      throw new HoldfastError(
        'BAD_REQUEST',
        `volume '${name}' is a mount of ${device} (${type}), which is not a directory of this host: mount it, and give that directory to 'holdfast volume move-in'`,
      );
    return { directory: device ?? mountpoint, isChosen: device !== undefined };
  }

  /** CONFLICT while a running container may write to a volume, or to a directory of the host. Throws as {@link withUsers}. */
  async refuseWriters(place: Place): Promise<void> {
    const writer = (await this.#running()).find((container) => mayWrite(container, place));
    if (writer !== undefined) throw inUse(place, writer);
  }

  /** Whether the engine has a local volume of this name, which containers get in place of the cluster's. False without an engine. */
  async hides(name: string): Promise<boolean> {
    return (await this.#volume(name).catch(() => undefined))?.Driver === 'local';
  }

  /** The names of all local volumes; none without an engine. */
  async names(): Promise<readonly string[]> {
    const filters = encodeURIComponent(JSON.stringify({ driver: ['local'] }));
    const answer = await this.#engine.call('GET', `/volumes?filters=${filters}`).catch(() => ({}));
    const listed = z.object({ Volumes: z.array(z.object({ Name: z.string() })) }).safeParse(answer);
    return listed.data?.Volumes.map(({ Name }) => Name) ?? [];
  }

  /** Each of these volumes, with a container that runs with it. Throws UNREACHABLE or DEADLINE when no engine answers. */
  async withUsers(names: readonly string[]): Promise<HiddenVolume[]> {
    const running = await this.#running();
    return names.map((volume) => {
      const user = running.find(({ Mounts }) => Mounts?.some(({ Name }) => Name === volume));
      return { volume, ...(user && { container: nameOf(user).slice(0, 256) }) };
    });
  }

  /** Has the engine look a volume up, after which it makes no local one of that name. Throws as {@link withUsers}. */
  async reserve(name: string): Promise<void> {
    await this.#volume(name).catch((error: unknown) => {
      if (codeOf(error) !== 'NOT_FOUND') throw error;
    });
  }

  /** Whether a directory of the host is seen here. A container may have another one of the name that somebody chose. */
  async #isSeen(directory: string, isChosen: boolean): Promise<boolean> {
    try {
      const [{ dev }, root] = await Promise.all([stat(directory), stat('/')]);
      return !(this.#isContained && isChosen) || dev !== root.dev;
    } catch {
      return false;
    }
  }

  async #volume(name: string): Promise<z.infer<typeof volumeSchema>> {
    try {
      return volumeSchema.parse(
        await this.#engine.call('GET', `/volumes/${encodeURIComponent(name)}`),
      );
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'NOT_FOUND') throw error;
      const message = `the Docker engine of this host has no volume '${name}'; see 'docker volume ls'`;
      throw new HoldfastError('NOT_FOUND', message, { cause: error });
    }
  }

  async #running(): Promise<readonly RunningContainer[]> {
    return containersSchema.parse(await this.#engine.activeContainers());
  }
}

function mayWrite({ Mounts }: RunningContainer, { name, directory }: Place): boolean {
  return (Mounts ?? []).some(
    ({ Name, Source = '', RW = true }) =>
      RW &&
      ((name !== undefined && Name === name) ||
        Source === directory ||
        Source.startsWith(`${directory}/`)),
  );
}

function nameOf({ Id, Names }: RunningContainer): string {
  return Names?.[0]?.replace('/', '') ?? Id.slice(0, 12);
}

function inUse({ name, directory }: Place, writer: RunningContainer): HoldfastError {
  const container = nameOf(writer);
  const service = writer.Labels?.['com.docker.swarm.service.name'];
  const stop =
    service === undefined ? `docker stop ${container}` : `docker service scale ${service}=0`;
  return new HoldfastError(
    'CONFLICT',
    `container '${container}' runs and may write to ${name === undefined ? directory : `volume '${name}'`}: stop it first ('${stop}')`,
    { detail: { container } },
  );
}
