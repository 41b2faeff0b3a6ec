/** Upgrades the container of a host to the image of which the caller is a container. */
import { text } from 'node:stream/consumers';
import { codeOf, HoldfastError } from '@holdfast/protocol';
import type { EngineApi } from '@holdfast/volume-driver/engine-api';
import { z } from 'zod';
import {
  CONTAINER_HOST_CONFIG,
  CONTAINER_NAME,
  DATA_PATH,
  givenSettings,
  inspectContainer,
  type KnownContainer,
  keepImage,
  MOUNTS_PATH,
  optionalCapabilities,
  ownInspection,
  renewSocketContainer,
} from '../container/holdfast-container.ts';
import {
  firstReport,
  HOLD_MS_MAX,
  type Installation,
  type UpgradeSide,
  upgrade,
} from './upgrade.ts';

/** The next container has this name until the one before it is removed. So a kill at any moment leaves the settings in one. */
const NEXT_NAME = 'holdfast-next';

/** The label of the container that holds the mounts. It has no fixed name, since it may take over from another one. */
const HOLDER_LABEL = 'holdfast.holder';

/** Lines of the log that are shown of a build that did not come up. */
const LOG_LINES = 10;

const ID = z.object({ Id: z.string() });
const IMAGE = ID.extend({
  Config: z.object({
    Env: z.array(z.string()).nullish(),
    Labels: z.record(z.string(), z.string()).nullish(),
    Cmd: z.array(z.string()).nullish(),
  }),
});

type ImageConfig = z.infer<typeof IMAGE>['Config'];

/** Whether an upgrade is under way, or was killed before its end. */
export async function isUpgradeUnfinished(api: EngineApi): Promise<boolean> {
  if ((await holders(api, { status: ['running'] })).length > 0) return true;
  const next = await inspectContainer(api, NEXT_NAME);
  return next !== undefined && isOfUpgrade(next);
}

/** Somebody may have given a container of their own that name. Ours never runs under it. */
function isOfUpgrade({ State, Mounts }: KnownContainer): boolean {
  const hasMounts = Mounts.some(({ Destination }) => Destination === MOUNTS_PATH);
  return State.Status === 'created' && hasMounts;
}

/**
 * Replaces the container by one with the caller's image. That keeps its settings, except for those in `environment`. Throws
 * BAD_CONFIG before anything has changed, and otherwise as {@link upgrade}.
 */
export async function upgradeContainer(
  api: EngineApi,
  environment: NodeJS.ProcessEnv,
  progress: (step: string) => void,
): Promise<void> {
  const next = await inspectContainer(api, NEXT_NAME);
  if (next !== undefined && !isOfUpgrade(next))
    throw new HoldfastError(
      'BAD_CONFIG',
      `an upgrade needs the name '${NEXT_NAME}', which another container has: give that one another with 'docker rename'`,
    );
  const own = await ownInspection(api);
  if ((await inspectContainer(api, CONTAINER_NAME)) === undefined) await renameNext(api);
  const earlier = await inspectContainer(api, CONTAINER_NAME);
  if (earlier === undefined) throw new HoldfastError('NOT_FOUND', 'the container was removed');
  const data = checkedData(earlier, environment);
  const image = await imageOf(api, own);
  const ofEarlier = await configOfImage(api, earlier.Image).catch((error: unknown) => {
    if (codeOf(error) !== 'NOT_FOUND') throw error;
    progress(
      'the image of the running container was deleted, so a failed upgrade cannot go back to it',
    );
    return configOfImage(api, own.Image);
  });
  const settings = settingsOf(earlier, ofEarlier);
  const HostConfig = withRights(earlier.HostConfig, await optionalCapabilities(api, image));
  const { HOLDFAST_DATA: _, ...given } = givenSettings(environment);
  const kept = settings.Env.filter((one) => !Object.hasOwn(given, one.split('=')[0] ?? ''));
  const Env = [...kept, ...Object.entries(given).map(([name, value]) => `${name}=${value}`)];
  const containers = {
    new: { ...settings, Image: image, Env, HostConfig },
    earlier: { ...settings, Image: await imageOf(api, earlier) },
  };
  await upgrade(new HostContainer(api, containers, data), progress);
  await renewSocketContainer(api, image, data);
  await keepImage(api, own.Image);
}

/** A container's settings, with the devices and capabilities that this build uses added. */
function withRights(config: KnownContainer['HostConfig'], capabilities: readonly string[]): object {
  const joined = (field: string, more: readonly string[]): string[] => [
    ...new Set([...z.array(z.string()).catch([]).parse(config[field]), ...more]),
  ];
  return {
    ...config,
    DeviceCgroupRules: joined('DeviceCgroupRules', CONTAINER_HOST_CONFIG.DeviceCgroupRules),
    CapAdd: joined('CapAdd', capabilities),
  };
}

/** The host's data directory. Throws BAD_CONFIG when another one is asked for, or the mounts' state would go with the container. */
function checkedData({ Mounts }: KnownContainer, environment: NodeJS.ProcessEnv): string {
  const sourceOf = (path: string): string | undefined =>
    Mounts.find(({ Type, Destination }) => Type === 'bind' && Destination === path)?.Source;
  const data = sourceOf(DATA_PATH);
  if (data === undefined || sourceOf(MOUNTS_PATH) !== MOUNTS_PATH)
    throw new HoldfastError(
      'BAD_CONFIG',
      `the container '${CONTAINER_NAME}' does not have ${DATA_PATH} and ${MOUNTS_PATH} from the host, so open files cannot be kept: move the containers that use volumes off this host, run 'docker stop ${CONTAINER_NAME} && docker rm ${CONTAINER_NAME}', and install again`,
    );
  const asked = environment['HOLDFAST_DATA'] || data;
  if (asked.replace(/\/+$/, '') !== data.replace(/\/+$/, ''))
    throw new HoldfastError(
      'BAD_CONFIG',
      `the data is in ${data}, and an upgrade does not move it to ${asked}: leave HOLDFAST_DATA out`,
    );
  return data;
}

/** The name of a container's image, or its id when the name now stands for another image. */
async function imageOf(api: EngineApi, { Image, Config }: KnownContainer): Promise<string> {
  const named = await api.call('GET', `/images/${Config.Image}/json`).catch(() => undefined);
  return ID.safeParse(named).data?.Id === Image ? Config.Image : Image;
}

async function configOfImage(api: EngineApi, image: string): Promise<ImageConfig> {
  return IMAGE.parse(await api.call('GET', `/images/${image}/json`)).Config;
}

/** What a container was created with, without what it has from its image. */
function settingsOf(
  { Config, HostConfig }: KnownContainer,
  ofImage: ImageConfig,
): { readonly Env: readonly string[] } & Record<string, unknown> {
  const labels = Object.entries(Config.Labels ?? {});
  return {
    Env: (Config.Env ?? []).filter((one) => ofImage.Env?.includes(one) !== true),
    Labels: Object.fromEntries(labels.filter(([name, value]) => ofImage.Labels?.[name] !== value)),
    ...(String(Config.Cmd) !== String(ofImage.Cmd) && { Cmd: Config.Cmd }),
    StopTimeout: Config.StopTimeout,
    HostConfig,
  };
}

async function holders(api: EngineApi, more: object = {}): Promise<string[]> {
  const filters = encodeURIComponent(JSON.stringify({ label: [HOLDER_LABEL], ...more }));
  const listed = await api.call('GET', `/containers/json?all=true&filters=${filters}`);
  return z
    .array(ID)
    .parse(listed)
    .map(({ Id }) => Id);
}

function renameNext(api: EngineApi): Promise<unknown> {
  return api.call('POST', `/containers/${NEXT_NAME}/rename?name=${CONTAINER_NAME}`);
}

class HostContainer implements Installation {
  readonly #api: EngineApi;
  /** The bodies of `POST /containers/create`. */
  readonly #containers: Readonly<Record<UpgradeSide, { readonly Image: string }>>;
  readonly #data: string;

  constructor(
    api: EngineApi,
    containers: Record<UpgradeSide, { readonly Image: string }>,
    data: string,
  ) {
    this.#api = api;
    this.#containers = containers;
    this.#data = data;
  }

  async hold(): Promise<string> {
    const made = await this.#api.call('POST', '/containers/create', {
      Image: this.#containers.new.Image,
      Cmd: ['--json', 'handover', 'hold'],
      Labels: { [HOLDER_LABEL]: '' },
      Healthcheck: { Test: ['NONE'] },
      // With a terminal, the engine sends its output as plain text.
      Tty: true,
      HostConfig: {
        NetworkMode: 'none',
        PidMode: 'host',
        UsernsMode: 'host',
        CapAdd: ['SYS_PTRACE'],
        SecurityOpt: ['apparmor:unconfined'],
        Binds: [`${MOUNTS_PATH}:${MOUNTS_PATH}`, `${this.#data}:${DATA_PATH}:ro`],
      },
    });
    const path = `/containers/${ID.parse(made).Id}`;
    const output = await this.#open(`${path}/attach?stream=true&stdout=true&stderr=true`);
    await this.#api.call('POST', `${path}/start`);
    return firstReport(output);
  }

  async release(): Promise<void> {
    for (const id of await holders(this.#api)) {
      await this.#api.call('POST', `/containers/${id}/stop`);
      await this.#api.call('DELETE', `/containers/${id}`);
    }
  }

  async switchTo(side: UpgradeSide): Promise<void> {
    const api = this.#api;
    const path = `/containers/${CONTAINER_NAME}`;
    if ((await inspectContainer(api, NEXT_NAME)) !== undefined)
      await api.call('DELETE', `/containers/${NEXT_NAME}`);
    await api.call('POST', `/containers/create?name=${NEXT_NAME}`, this.#containers[side]);
    if ((await inspectContainer(api, CONTAINER_NAME)) !== undefined) {
      await text(await this.#open(`${path}/stop`));
      await api.call('DELETE', path);
    }
    await renameNext(api);
    await api.call('POST', `${path}/start`);
  }

  async command(words: readonly string[]): Promise<{ status: number; printed: string }> {
    const made = await this.#api.call('POST', `/containers/${CONTAINER_NAME}/exec`, {
      Cmd: ['holdfast', ...words],
      AttachStdout: true,
      AttachStderr: true,
      Tty: true,
    });
    const path = `/exec/${ID.parse(made).Id}`;
    const printed = await text(await this.#open(`${path}/start`, { Tty: true }));
    const ended = z.object({ ExitCode: z.number().nullable() });
    const { ExitCode } = ended.parse(await this.#api.call('GET', `${path}/json`));
    return { status: ExitCode ?? 1, printed };
  }

  async log(): Promise<string> {
    const path = `/containers/${CONTAINER_NAME}/logs?stdout=true&stderr=true&tail=${LOG_LINES}`;
    const response = await this.#api.open('GET', path, AbortSignal.timeout(5_000));
    const frames = Buffer.concat(await response.toArray());
    // Each frame has a header of 8 bytes, which ends with its length.
    let lines = '';
    for (let at = 0; at + 8 <= frames.length; at += 8 + frames.readUInt32BE(at + 4))
      lines += frames.toString('utf8', at + 8, at + 8 + frames.readUInt32BE(at + 4));
    return `The log of the new build ended with:\n${lines.trimEnd()}`;
  }

  /** A POST that may take longer than other calls. */
  #open(path: string, body?: object): ReturnType<EngineApi['open']> {
    return this.#api.open('POST', path, AbortSignal.timeout(HOLD_MS_MAX), body);
  }
}
