/** Makes a managed plugin of this host's Docker Engine, from the image of which the caller is a container. */
import { execFileSync } from 'node:child_process';
import {
  createReadStream,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { EngineApi } from '@holdfast/volume-driver/engine-api';
import {
  checkData,
  hostSettings,
  optionalCapabilities,
  ownInspection,
} from './holdfast-container.ts';

const CONFIGURATION = fileURLToPath(
  new URL('../../../../docker/plugin/config.json', import.meta.url),
);

/** Volumes name their driver so. */
export const PLUGIN_NAME = 'holdfast';

/** Directories of the container that are not the image's. */
const NOT_OF_IMAGE = new Set(['proc', 'sys', 'dev', 'run', 'tmp', 'mnt']);

/** Seconds that the engine waits for an answer of the plugin. A container may wait long for its volume. */
const ANSWER_SECONDS = 120;

/** Makes the plugin, hands the settings on to it, and starts it. CONFLICT when the engine has it already. */
export async function startPlugin(api: EngineApi, environment: NodeJS.ProcessEnv): Promise<void> {
  checkData(environment);
  const optional = await optionalCapabilities(api, (await ownInspection(api)).Image);
  const config = JSON.parse(readFileSync(CONFIGURATION, 'utf8')) as {
    linux: { capabilities: string[] };
  };
  config.linux.capabilities.push(...optional.map((name) => `CAP_${name}`));
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-plugin-'));
  try {
    // Docker wants the files below rootfs/; tar follows a link on the way to what it is told to pack.
    symlinkSync('/', join(folder, 'rootfs'));
    writeFileSync(join(folder, 'config.json'), JSON.stringify(config));
    const files = readdirSync('/').filter((entry) => !NOT_OF_IMAGE.has(entry));
    const parts = ['config.json', ...files.map((file) => `rootfs/${file}`)];
    const archive = join(folder, 'plugin.tar');
    // Not as a stream: the engine would take one that breaks off for a whole plugin.
    execFileSync('tar', ['-C', folder, '-cf', archive, ...parts]);
    await api.upload(`/plugins/create?name=${PLUGIN_NAME}`, createReadStream(archive));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  const plugin = `/plugins/${PLUGIN_NAME}`;
  const settings = await hostSettings(api, environment);
  if (settings.length > 0) await api.call('POST', `${plugin}/set`, settings);
  await api.call('POST', `${plugin}/enable?timeout=${ANSWER_SECONDS}`);
}
