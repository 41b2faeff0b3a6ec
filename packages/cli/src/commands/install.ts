import { createReadStream, existsSync, writeFileSync } from 'node:fs';
import { stopSignal, withoutInterruption } from '@holdfast/host/stop-signal';
import {
  CONTAINER_NAME,
  type ContainerStart,
  startContainer,
} from '@holdfast/install/container/holdfast-container';
import { PLUGIN_NAME, startPlugin } from '@holdfast/install/container/managed-plugin';
import { isUpgradeUnfinished, upgradeContainer } from '@holdfast/install/upgrade/container-upgrade';
import { HoldfastError } from '@holdfast/protocol';
import { savedBytes, savedText } from '@holdfast/protocol/saved-text';
import { createLog } from '@holdfast/runtime/create-log';
import { ENGINE_SOCKET, EngineApi } from '@holdfast/volume-driver/engine-api';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { checkMemoryVariable } from '../memory.ts';

/** Milliseconds between two looks whether the container is there. */
const LOOK_MS = 5_000;

/** The health check of docker/stack.yaml looks for this file. */
const INSTALLED = '/dev/shm/holdfast-installed';

interface InstallOptions {
  readonly engine: string;
  readonly keep?: boolean;
  readonly plugin?: boolean;
  readonly tokenFile?: string;
}

/** `holdfast install` */
export function addInstall(program: Command): void {
  program
    .command('install')
    .description(
      'for the image only: run Holdfast as a container of this host, or upgrade it to this image, and put the holdfast command on the host',
    )
    .option('--engine <path>', "the engine's socket", ENGINE_SOCKET)
    .option(
      '--keep',
      'do not exit, and make the container again whenever it is removed; for a Swarm service',
    )
    .option('--plugin', 'run it as a managed plugin of Docker instead of a container')
    .option('--token-file <path>', 'a new host joins with the token in this file')
    .addHelpText(
      'after',
      '\ndocker run --rm -v /run/docker.sock:/run/docker.sock holdfast install\n\nNO_PROXY and variables that begin with HOLDFAST_ are passed to the container. HOLDFAST_DATA\nnames the data directory on the host, by an absolute path.\n\nA container with another image is replaced, and keeps its settings. Open files stay open, and\nprograms wait for a few seconds. If this image does not come up, the earlier one is put back.',
    )
    .action(async (options: InstallOptions, command: Command) => {
      const { output } = contextOf(command);
      if (!existsSync(options.engine))
        throw new HoldfastError(
          'UNREACHABLE',
          `there is no engine at ${options.engine}: add '-v /run/docker.sock:${options.engine}' to 'docker run'`,
        );
      checkMemoryVariable();
      const api = new EngineApi(options.engine);
      const { tokenFile } = options;
      const token =
        tokenFile === undefined
          ? ''
          : savedText(await savedBytes(createReadStream(tokenFile), tokenFile), tokenFile).trim();
      const environment = {
        ...process.env,
        ...(token !== '' && { HOLDFAST_JOIN_TOKEN: token }),
      };
      if (options.keep === true) return keep(api, environment);
      if (options.plugin === true) {
        await startPlugin(api, environment);
        output.result({ state: 'started' }, () => [
          `Holdfast runs as the plugin '${PLUGIN_NAME}'`,
          NEXT,
        ]);
        return;
      }
      const state = await install(api, environment, { progress: (step) => output.progress(step) });
      output.result({ state }, () => [DONE[state], ...(state === 'upgraded' ? [] : [NEXT])]);
    });
}

/** Makes the container, or upgrades one that has another image. */
async function install(
  api: EngineApi,
  environment: NodeJS.ProcessEnv,
  {
    progress,
    leavesStopped = false,
  }: { progress: (step: string) => void; leavesStopped?: boolean },
): Promise<ContainerStart['state'] | 'upgraded'> {
  if (!(await isUpgradeUnfinished(api))) {
    const { state, hasOtherImage } = await startContainer(api, environment);
    if (!hasOtherImage || (state === 'stopped' && leavesStopped)) return state;
  }
  await withoutInterruption(progress, () => upgradeContainer(api, environment, progress));
  return 'upgraded';
}

const NEXT =
  "if this host is new, run 'holdfast init' to begin a cluster, or the 'holdfast join' command that 'init' printed on the first host";

const DONE = {
  started: `Holdfast runs in the container '${CONTAINER_NAME}'`,
  present: `Holdfast was there already in the container '${CONTAINER_NAME}'`,
  stopped: `somebody has stopped the container '${CONTAINER_NAME}': 'docker start ${CONTAINER_NAME}' starts it`,
  upgraded: `the container '${CONTAINER_NAME}' now runs this image`,
} as const;

const OTHER_IMAGE = `the container '${CONTAINER_NAME}' has another image than this service, which replaces it when its task next starts`;

/**
 * Until it is told to stop. The container stays then: others use its volumes. Only the start upgrades it, and throws when that
 * fails: Swarm starts tasks one after the other, and rolls back when one fails.
 */
async function keep(api: EngineApi, environment: NodeJS.ProcessEnv): Promise<void> {
  const log = createLog('info', 'installer');
  let said = '';
  const say = (level: 'info' | 'warn', event: string, fields: object = {}): void => {
    const line = JSON.stringify({ event, ...fields });
    if (line !== said) log[level]({ event, ...fields });
    said = line;
  };
  const look = async (): Promise<void> => {
    try {
      // Somebody is upgrading it by hand.
      if (await isUpgradeUnfinished(api)) return;
      const { state, hasOtherImage } = await startContainer(api, environment);
      if (hasOtherImage) say('warn', 'container.other-image', { advice: OTHER_IMAGE });
      else say('info', `container.${state}`);
    } catch (error) {
      say('warn', 'container.failed', { reason: String(error) });
    }
  };
  const stopped = stopSignal();
  const progress = (message: string): void => say('info', 'container.upgrading', { message });
  say('info', `container.${await install(api, environment, { progress, leavesStopped: true })}`);
  writeFileSync(INSTALLED, '');
  const timer = setInterval(() => void look(), LOOK_MS);
  await stopped;
  clearInterval(timer);
}
