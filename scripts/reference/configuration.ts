import { devNull } from 'node:os';
import {
  CONFIG_PATH,
  type ConfigFacts,
  configFacts,
  loadConfig,
} from '../../packages/node/src/config.ts';
import { DEFAULT_PORT } from '../../packages/rpc/src/index.ts';
import { GENERATED, markdownTable } from './markdown.ts';

/** What each setting is when nothing sets it. */
function defaults(): Record<ConfigFacts['key'], string> {
  const config = loadConfig({ file: devNull });
  const kept = 'what `init` or `join` chose';
  return {
    data: config.dataDirectory,
    name: kept,
    address: kept,
    bind: 'all addresses',
    port: `${kept}, usually ${DEFAULT_PORT}`,
    zone: `${kept}, usually the peer's name`,
    weight: '1',
    'log-level': config.logLevel,
    'probe-bind': config.probeBind,
    'down-after': `${config.downAfterMs / 1_000}s`,
    'out-after': `${config.outAfterMs / 60_000}m`,
    discovery: String(config.discovery),
    seeds: 'none',
    capacity: String(config.capacityBytes),
    'repair-interval': `${config.repairIntervalMs / 1_000}s`,
    'repair-rate': `${config.repairBytesPerSecond / 2 ** 20}M`,
    'orphan-age': `${config.orphanAgeMs / 3_600_000}h`,
    'warm-after': `${config.warmAfterMs / 60_000}m`,
    'compress-after': `${config.compressAfterMs / 86_400_000}d`,
  };
}

/** docs/reference/configuration.md */
export function configurationPage(): string {
  const usual = defaults();
  const rows = configFacts().map(({ key, variable, meaning, values, isInFile }) => [
    isInFile ? `\`${key}\`` : '(not in the file)',
    `\`${variable}\``,
    meaning,
    values,
    usual[key],
  ]);
  return `${GENERATED}# Configuration

A peer needs no configuration. To change a setting, write it into \`${CONFIG_PATH}\` on that host, and restart Holdfast there:

\`\`\`yaml
out-after: 30m
repair-rate: 50M
\`\`\`

\`HOLDFAST_CONFIG\` names another file. A variable overrides the file, and a flag of [\`holdfast node\`](cli.md#holdfast-node) overrides
both. An empty variable counts as not set. An unknown key or a wrong value keeps the peer from starting, and the error names it.
The file is read in the container and the plugin too. Compose and the plugin pass on only some of the variables.

${markdownTable(['key', 'variable', 'meaning', 'values', 'default'], rows)}
Only the peer reads this file. The mount and the volume driver take the flags of [\`holdfast run\`](cli.md#holdfast-run), and
\`HOLDFAST_OPERATION_WAIT_MS\` sets how long programs wait for a quorum. Volumes have [their own options](volume-options.md).

## Memory

\`holdfast run --memory 2G\`, or \`HOLDFAST_MEMORY=2G\` in any way to install, sizes the caches and heaps of all parts of a host. The default is 1G, or
half of a smaller host, and the least is 512M. More keeps more of the files and their metadata in the mount. It is an aim and no limit:
data on its way, and a running backup, come on top. A part that has been idle for 15 s empties its caches, and gives the memory back.
`;
}
