/** Runs Holdfast as a container of this host's Docker Engine, from the image of which the caller is a container. */
import { readFileSync } from 'node:fs';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import type { EngineApi } from '@holdfast/volume-driver/engine-api';
import { z } from 'zod';

/** By this name the `holdfast` command of the host finds it. */
export const CONTAINER_NAME = 'holdfast';

/** The container beside it that answers Docker while it is stopped or paused. */
export const SOCKET_CONTAINER = 'holdfast-socket';

/** Where the container has the host's data directory, and the state of its mounts. */
export const DATA_PATH = '/var/lib/holdfast';
export const MOUNTS_PATH = '/run/holdfast/mounts';

/** Seconds that it gets to store what was written, and to unmount. */
const STOP_SECONDS = 90;

/** Settings that are handed on from the environment of `holdfast install`. */
const HANDED_ON = /^(?:HOLDFAST_.*|NO_PROXY|no_proxy)$/;

/** The bind of the engine's local volumes, where it usually keeps them. */
const LOCAL_VOLUMES = '/var/lib/docker/volumes:/var/lib/docker/volumes:ro';

/** What of the host the container uses; docker/compose.yaml says why. */
export const CONTAINER_HOST_CONFIG = {
  NetworkMode: 'host',
  PidMode: 'host',
  UsernsMode: 'host',
  Init: true,
  CpuShares: 25_600,
  RestartPolicy: { Name: 'always' },
  CapAdd: ['SYS_ADMIN', 'LINUX_IMMUTABLE', 'SYS_PTRACE', 'DAC_READ_SEARCH'],
  SecurityOpt: ['apparmor:unconfined'],
  Devices: [{ PathOnHost: '/dev/fuse', PathInContainer: '/dev/fuse', CgroupPermissions: 'rwm' }],
  DeviceCgroupRules: ['c 10:237 rwm', 'b 7:* rwm'],
  Binds: [
    '/mnt:/mnt:rshared',
    '/run/holdfast/volumes:/run/holdfast/volumes:rshared',
    `${MOUNTS_PATH}:${MOUNTS_PATH}`,
    `${DATA_PATH}:${DATA_PATH}`,
    '/etc/holdfast:/etc/holdfast',
    '/run/docker/plugins:/run/docker/plugins',
    '/run/docker.sock:/run/docker.sock',
    '/etc/docker/plugins:/etc/docker/plugins',
    LOCAL_VOLUMES,
    '/usr/local/bin:/host/bin',
  ],
} as const;

/** The same for {@link SOCKET_CONTAINER}. */
export const SOCKET_HOST_CONFIG = {
  NetworkMode: 'none',
  UsernsMode: 'host',
  RestartPolicy: { Name: 'always' },
  Binds: ['/run/docker/plugins:/run/docker/plugins', '/var/lib/holdfast:/var/lib/holdfast:ro'],
} as const;

const containerSchema = z.object({
  Image: z.string(),
  State: z.object({ Status: z.string() }),
  Config: z.object({
    Image: z.string(),
    Env: z.array(z.string()).nullish(),
    Labels: z.record(z.string(), z.string()).nullish(),
    Cmd: z.array(z.string()).nullish(),
    StopTimeout: z.number().nullish(),
  }),
  HostConfig: z.looseObject({}).default({}),
  Mounts: z
    .array(z.object({ Type: z.string(), Source: z.string().default(''), Destination: z.string() }))
    .default([]),
});

/** What the engine says of a container. */
export type KnownContainer = z.infer<typeof containerSchema>;

const infoSchema = z.object({
  DockerRootDir: z.string().default('/var/lib/docker'),
  Swarm: z
    .object({
      NodeAddr: z.string().nullish(),
      RemoteManagers: z.array(z.object({ Addr: z.string() })).nullish(),
    })
    .nullish(),
});

/** What {@link startContainer} found or did. */
export interface ContainerStart {
  readonly state: 'started' | 'present' | 'stopped';
  /** It was there already, and has another image than the caller. */
  readonly hasOtherImage: boolean;
}

/** Makes and starts the container if there is none. One that was stopped stays so: somebody wanted that. */
export async function startContainer(
  api: EngineApi,
  environment: NodeJS.ProcessEnv,
): Promise<ContainerStart> {
  checkData(environment);
  const own = await ownInspection(api);
  const present = await inspectContainer(api, CONTAINER_NAME);
  if (present !== undefined && (present.State.Status !== 'created' || present.Image !== own.Image))
    return {
      state: ['exited', 'dead'].includes(present.State.Status) ? 'stopped' : 'present',
      hasOtherImage: present.Image !== own.Image,
    };
  if (present === undefined) {
    // Handed on, that path would lead into the container's own files, which go with the container.
    const { HOLDFAST_DATA: data, ...settings } = environment;
    await renewSocketContainer(api, own.Config.Image, data);
    await api.call('POST', `/containers/create?name=${CONTAINER_NAME}`, {
      Image: own.Config.Image,
      Env: await hostSettings(api, settings),
      StopTimeout: STOP_SECONDS,
      HostConfig: {
        ...withData(await hostConfig(api), data),
        CapAdd: [...CONTAINER_HOST_CONFIG.CapAdd, ...(await optionalCapabilities(api, own.Image))],
      },
    });
    await keepImage(api, own.Image);
  }
  await api.call('POST', `/containers/${CONTAINER_NAME}/start`);
  return { state: 'started', hasOtherImage: false };
}

/**
 * SYS_RESOURCE, if this engine can grant it: with it Holdfast keeps the OOM killer off, and grows block volumes in use. An engine
 * that lacks it itself, as in some virtual machines and containers, starts no container that asks for it, and tells that no other way.
 */
export async function optionalCapabilities(api: EngineApi, image: string): Promise<string[]> {
  const CapAdd = ['SYS_RESOURCE'];
  const probe = {
    Image: image,
    Entrypoint: ['/bin/sh', '-c', ':'],
    Healthcheck: { Test: ['NONE'] },
    HostConfig: { CapAdd, NetworkMode: 'none', UsernsMode: 'host' },
  };
  const made = await api.call('POST', '/containers/create', probe).catch((error: unknown) => {
    // Engine 28 refuses it here, and 20.10 at the start.
    if (codeOf(error) !== 'BAD_REQUEST') throw error;
  });
  if (made === undefined) return [];
  const path = `/containers/${z.object({ Id: z.string() }).parse(made).Id}`;
  const granted = await api.call('POST', `${path}/start`).then(
    () => CapAdd,
    () => [],
  );
  await api.call('DELETE', `${path}?force=true`);
  return granted;
}

/**
 * Names the image that the container runs, so that a failed upgrade can go back to it. With containerd's image store, the default
 * of Engine 29, a build that takes an image's last name deletes that image, even while it runs.
 */
export async function keepImage(api: EngineApi, image: string): Promise<void> {
  await api.call('POST', `/images/${image}/tag?repo=holdfast-installed&tag=latest`);
}

/** Throws BAD_CONFIG for a relative HOLDFAST_DATA. Docker would take it for a local volume, which a prune deletes. */
export function checkData({ HOLDFAST_DATA: data = '' }: NodeJS.ProcessEnv): void {
  if (data === '' || data.startsWith('/')) return;
  throw new HoldfastError(
    'BAD_CONFIG',
    `HOLDFAST_DATA must be an absolute path of the host, not '${data}'`,
  );
}

/** {@link CONTAINER_HOST_CONFIG} with the local volumes where this engine has them: `data-root` and `userns-remap` move them. */
async function hostConfig(api: EngineApi): Promise<{ readonly Binds: readonly string[] }> {
  const { DockerRootDir: root } = infoSchema.parse(await api.call('GET', '/info'));
  const volumes = `${root}/volumes`;
  // /mnt is seen already. It is shared, so a bind in there would make them read-only for the host too.
  const binds = volumes.startsWith('/mnt/') ? [] : [`${volumes}:${volumes}:ro`];
  const Binds = CONTAINER_HOST_CONFIG.Binds.flatMap((bind) =>
    bind === LOCAL_VOLUMES ? binds : [bind],
  );
  return { ...CONTAINER_HOST_CONFIG, Binds };
}

/** With another directory of the host as the data directory, if one is given. */
function withData(config: { readonly Binds: readonly string[] }, data = ''): object {
  if (data === '') return config;
  const moved = (bind: string): string => bind.replace(/^\/var\/lib\/holdfast:/, () => `${data}:`);
  return { ...config, Binds: config.Binds.map(moved) };
}

/** It keeps nothing, so an earlier one is replaced: the two are always of one image. */
export async function renewSocketContainer(
  api: EngineApi,
  image: string,
  data: string | undefined,
): Promise<void> {
  const path = `/containers/${SOCKET_CONTAINER}`;
  if ((await inspectContainer(api, SOCKET_CONTAINER)) !== undefined)
    await api.call('DELETE', `${path}?force=true`);
  await api.call('POST', `/containers/create?name=${SOCKET_CONTAINER}`, {
    Image: image,
    Cmd: ['docker-socket'],
    Healthcheck: { Test: ['NONE'] },
    HostConfig: withData(SOCKET_HOST_CONFIG, data),
  });
  await api.call('POST', `${path}/start`);
}

/** The container in which this process runs. Throws BAD_REQUEST outside of the image. */
export async function ownInspection(api: EngineApi): Promise<KnownContainer> {
  const own = await inspectContainer(api, ownContainer());
  if (own === undefined) throw notInContainer();
  return own;
}

/** Undefined when the engine has no container of that name or id. */
export async function inspectContainer(
  api: EngineApi,
  name: string,
): Promise<KnownContainer | undefined> {
  try {
    return containerSchema.parse(await api.call('GET', `/containers/${name}/json`));
  } catch (error) {
    if (error instanceof HoldfastError && error.code === 'NOT_FOUND') return undefined;
    throw error;
  }
}

/** The id of the container in which this process runs: Docker mounts some files into each from a folder of that name. */
function ownContainer(): string {
  const [, id] =
    /\/containers\/([0-9a-f]{64})\//.exec(readFileSync('/proc/self/mountinfo', 'utf8')) ?? [];
  if (id === undefined) throw notInContainer();
  return id;
}

function notInContainer(): HoldfastError {
  return new HoldfastError(
    'BAD_REQUEST',
    "'install' is for the image: run 'docker run --rm -v /run/docker.sock:/run/docker.sock holdfast install'; on the host itself use 'holdfast run'",
  );
}

/** The variables of an environment that are handed on to the container. */
export function givenSettings(environment: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(environment).filter(([name]) => HANDED_ON.test(name)));
}

/**
 * What Holdfast is told of its host, as NAME=VALUE. In a Swarm the engine knows the address of this host, and those of the managers. One of them is a peer where the cluster
 * was begun on a manager.
 */
export async function hostSettings(
  api: EngineApi,
  environment: NodeJS.ProcessEnv,
): Promise<string[]> {
  const { Swarm: swarm } = infoSchema.parse(await api.call('GET', '/info'));
  const managers = (swarm?.RemoteManagers ?? []).map(({ Addr }) => Addr.replace(/:\d+$/, ''));
  const found = {
    ...(swarm?.NodeAddr && { HOLDFAST_ADDRESS: swarm.NodeAddr }),
    ...(managers.length > 0 && { HOLDFAST_JOIN_PEER: managers.join(',') }),
  };
  const all: NodeJS.ProcessEnv = { ...found, ...givenSettings(environment) };
  return Object.entries(all).map(([name, value]) => `${name}=${value}`);
}
