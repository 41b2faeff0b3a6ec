/** Asks a Docker Engine which volumes a Compose project or a Swarm stack uses. Drivers are never told a volume's labels. */
import type { EngineApi } from './engine-api.ts';

interface Container {
  readonly Mounts?: readonly { readonly Name?: string; readonly Driver?: string }[] | null;
}

interface Service {
  readonly Spec?: {
    readonly TaskTemplate?: {
      readonly ContainerSpec?: {
        readonly Mounts?: readonly {
          readonly Type?: string;
          readonly Source?: string;
          readonly VolumeOptions?: { readonly DriverConfig?: { readonly Name?: string } };
        }[];
      };
    };
  };
}

/** What groups containers: `docker compose`, or `docker stack`. */
export type ProjectKind = 'project' | 'stack';

/**
 * The names of the volumes, but for local ones. An engine knows a project only while it has its containers, running or not, and a
 * stack only on a manager. Undefined if it has none of it. Throws as {@link EngineApi.call}.
 */
export async function volumesOfProject(
  engine: EngineApi,
  kind: ProjectKind,
  name: string,
): Promise<string[] | undefined> {
  const labelled = (label: string): string =>
    `filters=${encodeURIComponent(JSON.stringify({ label: [`${label}=${name}`] }))}`;
  if (kind === 'project') {
    const path = `/containers/json?all=1&${labelled('com.docker.compose.project')}`;
    const containers = (await engine.call('GET', path)) as readonly Container[];
    if (containers.length === 0) return undefined;
    return containers
      .flatMap(({ Mounts }) => Mounts ?? [])
      .flatMap(({ Name, Driver }) => (Name && Driver !== 'local' ? [Name] : []));
  }
  const path = `/services?${labelled('com.docker.stack.namespace')}`;
  const services = (await engine.call('GET', path)) as readonly Service[];
  if (services.length === 0) return undefined;
  return services
    .flatMap(({ Spec }) => Spec?.TaskTemplate?.ContainerSpec?.Mounts ?? [])
    .filter(
      ({ Type, VolumeOptions }) =>
        Type === 'volume' && VolumeOptions?.DriverConfig?.Name !== 'local',
    )
    .flatMap(({ Source }) => Source ?? []);
}
