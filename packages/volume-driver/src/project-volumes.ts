/** Asks a Docker Engine which Compose projects and Swarm stacks use which volumes. Drivers are never told a volume's labels. */
import { isGroupName } from '@holdfast/protocol';
import { z } from 'zod';
import type { EngineApi } from './engine-api.ts';

/** What Compose and Swarm put on the containers, services and volumes that they make. */
const PROJECT_LABELS = ['com.docker.compose.project', 'com.docker.stack.namespace'];

const LABELS = z.record(z.string(), z.string()).nullish();
const CONTAINERS = z.array(
  z.object({
    Labels: LABELS,
    Mounts: z
      .array(
        z.object({
          Name: z.string().optional(),
          Driver: z.string().optional(),
          RW: z.boolean().optional(),
        }),
      )
      .nullish(),
  }),
);
const VOLUMES = z.object({
  Volumes: z.array(z.object({ Name: z.string(), Driver: z.string(), Labels: LABELS })).nullish(),
});
const SERVICE_MOUNT = z.object({
  Type: z.string().optional(),
  Source: z.string().optional(),
  ReadOnly: z.boolean().optional(),
  VolumeOptions: z
    .object({ DriverConfig: z.object({ Name: z.string().optional() }).nullish() })
    .nullish(),
});
const SERVICES = z.array(
  z.object({
    Spec: z.object({
      Labels: LABELS,
      TaskTemplate: z.object({
        ContainerSpec: z.object({ Mounts: z.array(SERVICE_MOUNT).nullish() }).nullish(),
      }),
    }),
  }),
);

/** A project has a volume. */
export interface ProjectUse {
  readonly volume: string;
  readonly project: string;
  /** Absent for an external volume of a service. */
  readonly driver: string | undefined;
}

/** A project that only reads another's volume, as a backup program does, does not have it. */
function usesOf(
  labels: z.infer<typeof LABELS>,
  mount: Omit<ProjectUse, 'project'> & { readonly isReadOnly?: boolean | undefined },
): ProjectUse[] {
  const { volume, driver, isReadOnly = false } = mount;
  return PROJECT_LABELS.flatMap((label) => labels?.[label] ?? [])
    .filter((project) => isGroupName(project) && (!isReadOnly || volume.startsWith(`${project}_`)))
    .map((project) => ({ volume, project, driver }));
}

/** By the labels of this host's volumes, and of its containers, running or not. Throws as {@link EngineApi.call}. */
export async function usesOnHost(engine: Pick<EngineApi, 'call'>): Promise<ProjectUse[]> {
  const containers = CONTAINERS.parse(await engine.call('GET', '/containers/json?all=1'));
  const { Volumes } = VOLUMES.parse(await engine.call('GET', '/volumes'));
  return [
    ...(Volumes ?? []).flatMap(({ Name, Driver, Labels }) =>
      usesOf(Labels, { volume: Name, driver: Driver }),
    ),
    ...containers.flatMap(({ Labels, Mounts }) =>
      (Mounts ?? []).flatMap(({ Name, Driver, RW }) =>
        Name ? usesOf(Labels, { volume: Name, driver: Driver, isReadOnly: RW === false }) : [],
      ),
    ),
  ];
}

/** By the services of a swarm. Throws as {@link EngineApi.call}, also on a host that is no manager. */
export async function usesInSwarm(engine: Pick<EngineApi, 'call'>): Promise<ProjectUse[]> {
  return SERVICES.parse(await engine.call('GET', '/services')).flatMap(({ Spec }) =>
    (Spec.TaskTemplate.ContainerSpec?.Mounts ?? []).flatMap(
      ({ Type, Source: volume, ReadOnly: isReadOnly, VolumeOptions }) =>
        Type === 'volume' && volume
          ? usesOf(Spec.Labels, { volume, driver: VolumeOptions?.DriverConfig?.Name, isReadOnly })
          : [],
    ),
  );
}

/** The projects of each volume, each once. */
export function projectsByVolume(uses: readonly ProjectUse[]): Map<string, string[]> {
  const byVolume = Map.groupBy(uses, ({ volume }) => volume);
  return new Map(
    Array.from(byVolume, ([volume, own]) => [volume, [...new Set(own.map((one) => one.project))]]),
  );
}
