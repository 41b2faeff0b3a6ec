import { existsSync } from 'node:fs';
import { processUsing } from '@holdfast/data-directory/process-using';
import {
  driverStateDirectory,
  innerDriverSocket,
  openDriverFront,
} from '@holdfast/host/driver-sockets';
import { LAUNCHER } from '@holdfast/host/launcher';
import { endOrphanedMount, killMountDaemon } from '@holdfast/host/mounts/keeper';
import { mountPoint, volumesPath } from '@holdfast/host/mounts/mount-point';
import { canonicalPath, prepareMountTarget } from '@holdfast/host/mounts/mount-target';
import { markMounted } from '@holdfast/host/mounts/mounted-mark';
import { avoidOomKiller } from '@holdfast/host/oom-killer';
import { driverProbe, mountProbe, type PartProbe } from '@holdfast/host/part-probes';
import { watchRejoin } from '@holdfast/host/rejoin-watch';
import { endSoon, stopSignal } from '@holdfast/host/stop-signal';
import { type Part, Supervisor } from '@holdfast/host/supervisor';
import { lastingEngineSocket } from '@holdfast/install/container/engine-socket';
import { HoldfastError } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { createLog } from '@holdfast/runtime/create-log';
import { type Command, Option } from 'commander';
import { adminAt } from '../admin.ts';
import { contextOf } from '../context.ts';
import { type UiOptions, uiArguments, withUiOptions } from '../dashboard-options.ts';
import { awaitKey } from '../key-options.ts';
import { checkListen, parseListen } from '../listen-address.ts';
import { handOnMemory, memoryOption, runsForLong } from '../memory.ts';
import { parseUsers } from '../mount-users.ts';
import { csiSocketOf, kubeletOption } from './csi.ts';
import { HOST_NOTE_FLAG } from './node.ts';

/** Containers are cut off after 10 s. Then the mount may need 10 s for mapped pages, and waits 30 s for a quorum. */
const MOUNT_STOP = { hurryMs: 10_000, stopMs: 50_000 };
/** With --quick-stop, the mount has at least 6 of 10 s to send its changes. Driver and backups lose nothing when they are killed. */
const QUICK_STOP = { mount: { hurryMs: 2_000 }, others: { stopMs: 1_000 } };
/** Milliseconds without an answer of the peer after which the backup worker starts anyway. It works through other peers too. */
const UNHEARD_MS_MAX = 60_000;

const log = createLog('info', 'supervisor');
/** The events that are in order. All others are warnings. */
const ROUTINE_EVENTS = new Set(['part.started', 'host.rejoined', 'oom.unprotected']);

interface RunOptions extends UiOptions {
  readonly quickStop?: boolean;
  readonly wait?: boolean;
  readonly mount: boolean;
  readonly driver: boolean;
  readonly csi?: boolean;
  readonly kubelet: string;
  /** The other parts run in another pod. */
  readonly isMountAlone?: boolean;
  readonly backups: boolean;
  readonly ui: boolean;
  readonly mountPath: string;
  readonly mountMetrics?: string;
  readonly users: string;
  readonly memory?: number;
}

/** `holdfast run`: everything that a host needs, in one command; for a container or a systemd unit. */
export function addRun(program: Command): void {
  const run = program
    .command('run')
    .description(
      'start everything on this host: the peer, the mount, the Docker volume driver, scheduled backups and the dashboard',
    )
    .option(
      '--wait',
      'wait until the host is a member of a cluster, instead of failing; for services and containers',
    )
    .option(
      '--quick-stop',
      'at a stop, cut programs off after 2 s instead of 10; for where Holdfast is killed after 10 s',
    )
    .option('--no-mount', 'do not mount the volumes')
    .option(
      '--no-driver',
      'do not start the Docker volume driver; without it or --csi, nothing freezes, grows or trims attached block volumes',
    )
    .option('--csi', 'start the CSI driver too, for Kubernetes')
    .addOption(kubeletOption())
    .option('--no-backups', 'leave scheduled backups and mirrors to other hosts')
    .option('--no-ui', 'do not serve the dashboard on this host')
    .option('--mount-path <path>', 'where the volumes are mounted', '/mnt/cluster')
    .addOption(
      new Option('--mount-metrics <host:port>', "serve the mount's own metrics there")
        .env('HOLDFAST_MOUNT_METRICS')
        .argParser(parseListen),
    )
    .addOption(
      new Option(
        '--users <who>',
        "who on this host may enter it: 'root', as with Docker's local volumes, 'all', or a group's number",
      )
        .env('HOLDFAST_USERS')
        .argParser(parseUsers)
        .default('root'),
    );
  withUiOptions(run.addOption(memoryOption()))
    .addHelpText(
      'after',
      "\nThe host must be a member of a cluster: run 'holdfast init' or 'holdfast join' first. A new host joins by\nitself if HOLDFAST_JOIN_TOKEN and HOLDFAST_JOIN_PEER (host:port) are set. Only 'init' begins a cluster.",
    )
    .action(async (options: RunOptions, command: Command) => {
      const context = contextOf(command);
      handOnMemory(options.memory);
      // Before anything is begun or joined: a part that cannot start would be tried again for ever.
      if (options.mount) {
        if (process.getuid?.() !== 0)
          throw new HoldfastError('EPERM', 'mounting needs root; run it with sudo, or --no-mount');
        prepareMountTarget(canonicalPath(options.mountPath), context.dataDirectory);
        if (options.mountMetrics !== undefined)
          await checkListen('--mount-metrics', options.mountMetrics);
      }
      await runHost(context.dataDirectory, command, options);
    });
}

/** Runs the mount of a host whose other parts run elsewhere, until a signal says to stop. */
export function runMountAlone(command: Command, mountPath: string): Promise<void> {
  const others = { driver: false, backups: false, ui: false, kubelet: '' };
  const options = { ...others, isMountAlone: true, mount: true, mountPath, users: 'root' };
  return runHost(contextOf(command).dataDirectory, command, options);
}

/** Until a signal says to stop. */
async function runHost(
  dataDirectory: string,
  command: Command,
  options: RunOptions,
): Promise<void> {
  const workers = new Workers(log);
  const supervisor = new Supervisor(report, workers);
  const engine = lastingEngineSocket();
  const openFront = async () => {
    if (!options.isMountAlone) refuseSecond(dataDirectory);
    if (!options.driver) return undefined;
    return openDriverFront(dataDirectory, engine, {
      isBusy: () => supervisor.isBusy('volume-driver'),
      replace: () => supervisor.replace('volume-driver'),
    });
  };
  // Before the larger modules are loaded: when the host boots, Docker waits for this socket.
  let front = (await mayHaveServed(dataDirectory)) ? await openFront() : undefined;
  try {
    await awaitKey(dataDirectory);
    const [{ mendIdentity }, { loadIdentity, loadMember }, { joinFromEnvironment }] =
      await Promise.all([
        import('@holdfast/node/identity'),
        import('@holdfast/client/identity'),
        import('./join-from-environment.ts'),
      ]);
    await mendIdentity(dataDirectory);
    await joinFromEnvironment(dataDirectory, command, { ...options, log });
    const member = await loadIdentity(dataDirectory);
    front ??= await openFront();
    await runsForLong();
    if (!avoidOomKiller()) report('oom.unprotected', { reason: 'CAP_SYS_RESOURCE is missing' });
    // A host that has joined as a client has no peer, and so neither backups nor a dashboard.
    const hasPeer = member.role === 'node' && !options.isMountAlone;
    const ofPeer = { hasPeer, backups: hasPeer && options.backups, ui: hasPeer && options.ui };
    startParts(supervisor, dataDirectory, { ...options, ...ofPeer, engine });
    const read = () => loadMember(dataDirectory);
    // They are killed: an orderly end would wait for a cluster that refuses their certificate, until the mount's lease is over.
    const reload = (): void => {
      if (options.mount) killMountDaemon(mountPoint(options.mountPath));
      supervisor.reload();
    };
    watchRejoin({ member, read, reload, report, workers });
    await stopSignal();
    await supervisor.stop();
    endSoon();
  } finally {
    front?.close();
  }
}

/** Whether Docker may know the driver. A locked directory does not tell. */
async function mayHaveServed(dataDirectory: string): Promise<boolean> {
  if (existsSync(driverStateDirectory(dataDirectory))) return true;
  return (await import('@holdfast/encryption/locked')).isLocked(dataDirectory);
}

function report(event: string, fields: Record<string, unknown>): void {
  log[ROUTINE_EVENTS.has(event) ? 'info' : 'warn']({ event, ...fields });
}

function startParts(
  supervisor: Supervisor,
  dataDirectory: string,
  options: RunOptions & { readonly engine: string; readonly hasPeer: boolean },
): void {
  const part = (name: string, args: readonly string[], more?: Partial<Part>): void =>
    supervisor.start({
      name,
      command: LAUNCHER,
      args: ['--data', dataDirectory, ...args],
      ...more,
    });
  const quick = options.quickStop ? QUICK_STOP : undefined;
  if (options.hasPeer) part('peer', ['node', HOST_NOTE_FLAG], { receivesReports: true });
  const mount = options.mount ? mountPoint(options.mountPath) : undefined;
  // A mount by others is served to containers as it is.
  const volumes = mount === undefined ? options.mountPath : volumesPath(mount);
  // Containers that still run keep the mount. It has to cut them off, and send what they wrote, before the peer stops.
  if (mount !== undefined) {
    const unmark = markMounted(dataDirectory, report);
    part('mount', ['mount', ...mountArguments(options, volumes)], {
      ...MOUNT_STOP,
      ...quick?.mount,
      probe: mountProbe(
        servesContainers(options) ? [mount.path, canonicalPath(volumes)] : [mount.path],
        mount.stateDirectory,
      ),
      hurry: 'SIGUSR2',
      endOrphans: (hurry) => endOrphanedMount(mount, hurry).then(unmark),
    });
  }
  const others: Partial<Part> = { ...quick?.others, reload: 'SIGKILL' };
  if (options.driver)
    part(
      'volume-driver',
      [
        'volume-driver',
        '--mount-path',
        volumes,
        '--socket',
        innerDriverSocket(),
        '--engine',
        options.engine,
      ],
      { ...others, probe: driverProbe(innerDriverSocket()) },
    );
  if (options.csi)
    part('csi-driver', ['csi', '--mount-path', volumes, '--kubelet', options.kubelet], {
      ...others,
      probe: csiProbe(csiSocketOf(options.kubelet)),
    });
  if (options.backups)
    part('backup-worker', ['backup', 'worker'], {
      ...others,
      isNeeded: mayHaveBackups(dataDirectory),
    });
  // It has no probe, and little time to stop: storage is healthy without it, and never waits for it.
  if (options.ui)
    part('dashboard', ['ui', 'serve', ...uiArguments(options)], {
      ...others,
      ...QUICK_STOP.others,
    });
}

/** Gives the question whether the cluster has a repository or a mirror. Where the peer cannot tell for long, it may have. */
function mayHaveBackups(dataDirectory: string): () => Promise<boolean> {
  let heardMs = performance.now();
  return async () => {
    try {
      const admin = adminAt({ dataDirectory });
      const { repositories } = await admin('GET /v1/repositories');
      heardMs = performance.now();
      return repositories.length > 0 || (await admin('GET /v1/mirrors')).mirrors.length > 0;
    } catch {
      return performance.now() - heardMs > UNHEARD_MS_MAX;
    }
  };
}

/** Throws DIRECTORY_IN_USE; the parts would say so themselves, and be started again for ever. */
function refuseSecond(dataDirectory: string): void {
  const peer = processUsing(dataDirectory);
  if (peer === undefined) return;
  throw new HoldfastError(
    'DIRECTORY_IN_USE',
    `this host runs already: process ${peer} uses ${dataDirectory}, so there is nothing to start. For a second peer, name another directory with --data`,
  );
}

function servesContainers({ driver, csi, isMountAlone }: RunOptions): boolean {
  return driver || csi === true || isMountAlone === true;
}

/** gRPC takes long to load, and most hosts have no such driver. */
function csiProbe(socketPath: string): PartProbe {
  return async (signal) =>
    (await import('@holdfast/csi-driver/probe')).probeCsiDriver(socketPath, signal);
}

function mountArguments(options: RunOptions, volumes: string): string[] {
  const { mountPath, mountMetrics, users } = options;
  const metrics = mountMetrics === undefined ? [] : ['--metrics', mountMetrics];
  const forDriver = servesContainers(options) ? ['--volumes', volumes] : [];
  return [mountPath, '--foreground', '--guard', '--users', users, ...forDriver, ...metrics];
}
