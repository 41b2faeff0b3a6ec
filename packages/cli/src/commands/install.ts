import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { CONTAINER_NAME, startContainer } from '@holdfast/host/container/holdfast-container';
import { PLUGIN_NAME, startPlugin } from '@holdfast/host/container/managed-plugin';
import { stopSignal } from '@holdfast/host/stop-signal';
import { createLog } from '@holdfast/node/log';
import { HoldfastError } from '@holdfast/protocol';
import { ENGINE_SOCKET, EngineApi } from '@holdfast/volume-driver/engine-api';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';

/** Milliseconds between two looks whether the container is there. */
const LOOK_MS = 5_000;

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
      'for the image only: run Holdfast as a container of this host, and put the holdfast command on the host',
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
      '\ndocker run --rm -v /run/docker.sock:/run/docker.sock holdfast install\n\nNO_PROXY and variables that begin with HOLDFAST_ are handed on to the container. HOLDFAST_DATA\nnames the data directory on the host, by an absolute path: give it again at each upgrade.',
    )
    .action(async (options: InstallOptions, command: Command) => {
      const { output } = contextOf(command);
      if (!existsSync(options.engine))
        throw new HoldfastError(
          'UNREACHABLE',
          `there is no engine at ${options.engine}: add '-v /run/docker.sock:${options.engine}' to 'docker run'`,
        );
      const api = new EngineApi(options.engine);
      const token =
        options.tokenFile === undefined ? '' : (await readFile(options.tokenFile, 'utf8')).trim();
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
      const { state, hasOtherImage } = await startContainer(api, environment);
      output.result({ state, hasOtherImage }, () => [
        DONE[state],
        ...(hasOtherImage ? [OTHER_IMAGE] : []),
        NEXT,
      ]);
    });
}

const NEXT =
  "if this host is new, run 'holdfast init' to begin a cluster, or the 'holdfast join' command that 'init' printed on the first host";

const DONE = {
  started: `Holdfast runs in the container '${CONTAINER_NAME}'`,
  present: `Holdfast was there already in the container '${CONTAINER_NAME}'`,
  stopped: `somebody has stopped the container '${CONTAINER_NAME}': 'docker start ${CONTAINER_NAME}' starts it`,
} as const;

const OTHER_IMAGE = `the container has another image: to change it, move the containers that use volumes off this host, run 'docker stop ${CONTAINER_NAME} && docker rm ${CONTAINER_NAME}', and install again`;

/** Until it is told to stop. The container stays then: others use its volumes. */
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
      const { state, hasOtherImage } = await startContainer(api, environment);
      if (hasOtherImage) say('warn', 'container.other-image', { advice: OTHER_IMAGE });
      else say('info', `container.${state}`);
    } catch (error) {
      say('warn', 'container.failed', { reason: String(error) });
    }
  };
  await look();
  const timer = setInterval(() => void look(), LOOK_MS);
  await stopSignal();
  clearInterval(timer);
}
