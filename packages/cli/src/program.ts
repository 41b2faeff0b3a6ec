/** The tree of commands. Only the command that is asked for is loaded. */
import { THIS_BUILD } from '@holdfast/durable/this-build';
import { buildText } from '@holdfast/protocol';
import { Command, Option } from 'commander';
import { refuseMissingValues } from './missing-values.ts';
import { Output } from './output.ts';

/** The command of that name below another one; throws commander's error with the nearest name if there is none. */
function commandBelow(command: Command, name: string): Command {
  const found = command.commands.find((below) => below.name() === name);
  if (found !== undefined) return found;
  // Commander's error is not for callers: a command with the same names and nothing to run throws it.
  const names = new Command('names').exitOverride().configureOutput({ outputError: () => {} });
  for (const below of command.commands) names.command(below.name());
  return names.helpCommand(false).parse([name], { from: 'user' });
}

/** `holdfast help [command...]`; commander's own ignores a name that it does not know. */
function addHelp(program: Command): void {
  program.helpCommand(false);
  program
    .command('help [command...]')
    .description('show what a command does and takes')
    .action((names: string[]) => {
      let found = program;
      for (const name of names) found = commandBelow(found, name);
      found.help();
    });
}

/** Refuses `holdfast bogus --help`, for which commander prints the help of `holdfast`. */
function refuseHelpOfUnknown({ command }: { readonly command: Command }): string {
  const [name] = command.args;
  if (name !== undefined && !name.startsWith('-') && command.commands.length > 0) {
    commandBelow(command, name);
  }
  return '';
}

type Add = (program: Command) => void;

/** Commands by name, in the order of help. All take longer to load than one mostly takes to run. */
const COMMANDS: Readonly<Record<string, () => Promise<Add>>> = {
  init: async () => (await import('./commands/init.ts')).addInit,
  join: async () => (await import('./commands/join.ts')).addJoin,
  install: async () => (await import('./commands/install.ts')).addInstall,
  upgrade: async () => (await import('./commands/upgrade.ts')).addUpgrade,
  run: async () => (await import('./commands/run.ts')).addRun,
  node: async () => (await import('./commands/node.ts')).addNode,
  cluster: async () => (await import('./commands/cluster.ts')).addCluster,
  mount: async () => (await import('./commands/mount.ts')).addMount,
  umount: async () => (await import('./commands/mount.ts')).addMount,
  'volume-driver': async () => (await import('./commands/volume-driver.ts')).addVolumeDriver,
  'docker-socket': async () => (await import('./commands/docker-socket.ts')).addDockerSocket,
  csi: async () => (await import('./commands/csi.ts')).addCsi,
  kubernetes: async () => (await import('./commands/kubernetes.ts')).addKubernetes,
  handover: async () => (await import('./commands/handover.ts')).addHandover,
  status: async () => (await import('./commands/status.ts')).addStatus,
  disk: async () => (await import('./commands/disk.ts')).addDisk,
  df: async () => (await import('./commands/df.ts')).addDf,
  'what-if': async () => (await import('./commands/what-if.ts')).addWhatIf,
  events: async () => (await import('./commands/events.ts')).addEvents,
  load: async () => (await import('./commands/load.ts')).addLoad,
  history: async () => (await import('./commands/load.ts')).addLoad,
  webhook: async () => (await import('./commands/webhook.ts')).addWebhook,
  bucket: async () => (await import('./commands/bucket.ts')).addBucket,
  volume: async () => (await import('./commands/volume.ts')).addVolume,
  trash: async () => (await import('./commands/trash.ts')).addTrash,
  snapshot: async () => (await import('./commands/snapshot.ts')).addSnapshot,
  backup: async () => (await import('./commands/backup.ts')).addBackup,
  mirror: async () => (await import('./commands/mirror.ts')).addMirror,
  fsck: async () => (await import('./commands/fsck.ts')).addFsck,
  ui: async () => (await import('./commands/ui.ts')).addUi,
  client: async () => (await import('./commands/client.ts')).addClient,
  token: async () => (await import('./commands/token.ts')).addToken,
  key: async () => (await import('./commands/key.ts')).addKey,
  certificate: async () => (await import('./commands/certificate.ts')).addCertificate,
  stats: async () => (await import('./commands/stats.ts')).addStats,
  bench: async () => (await import('./commands/bench.ts')).addBench,
  doctor: async () => (await import('./commands/doctor.ts')).addDoctor,
};

/** What loads the command that a line names: none for the version, and all for help and for what is wrong. */
function loadersOf(words: readonly string[]): readonly (() => Promise<Add>)[] {
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? '';
    const load = Object.hasOwn(COMMANDS, word) ? COMMANDS[word] : undefined;
    if (load !== undefined) return [load];
    if (word === '--version' || word === '-V') return [];
    if (word === '--data' || word === '--host') at++;
    else if (word !== '--json' && !/^--(data|host)=/.test(word)) break;
  }
  return Object.values(COMMANDS);
}

/** What `--version` prints. Commander prints it before it has parsed the other options. */
function versionText(words: readonly string[]): string {
  if (words.includes('--json')) return JSON.stringify(THIS_BUILD, null, 2);
  return `${buildText(THIS_BUILD)}, feature level ${THIS_BUILD.level}`;
}

/** The tree of commands, to be run with parseAsync: all, or those that a line of these words needs. */
export async function makeProgram(words: readonly string[] = []): Promise<Command> {
  const program = new Command('holdfast');
  const output = new Output(false);
  // What a user got wrong on the command line is thrown as well, and printed like every other error.
  program.configureOutput({ outputError: () => {}, writeOut: (text) => output.write(text) });
  program
    .description('A file system for Docker hosts: all of them see the same files.')
    .version(versionText(words), '-V, --version', 'print the version')
    .addOption(
      new Option('--data <directory>', "this host's data directory")
        .default('/var/lib/holdfast')
        .env('HOLDFAST_DATA'),
    )
    .addOption(
      new Option('--host <host:port>', "another peer's admin API instead of the local one").env(
        'HOLDFAST_HOST',
      ),
    )
    .option('--json', 'print results as JSON')
    .showSuggestionAfterError()
    .configureHelp({ showGlobalOptions: true })
    .addHelpText('beforeAll', refuseHelpOfUnknown)
    .exitOverride();
  const adds = await Promise.all(loadersOf(words).map((load) => load()));
  for (const add of new Set(adds)) add(program);
  addHelp(program);
  refuseMissingValues(program);
  return program;
}
