/**
 * The mount daemon: serves /dev/fuse, which the keeper passes as a descriptor, with the cluster's
 * namespace. Exit status: 0 after an unmount, 74 when changes could not be sent then, 75 to be started again, 78 when
 * that is useless. Before 0 it writes to the file 'sent', since a killed keeper cannot pass the status on.
 * Signals: TERM hands over to the next daemon; USR2 ends as after an unmount, though files are still open.
 * INT is left to the keeper.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { setIoFlusher } from '@holdfast/linux/memory';
import { giveMemoryBackWhenIdle } from '@holdfast/memory/idle';
import { isUnclosedFile, warnOfUnclosedFiles } from '@holdfast/memory/unclosed-files';
import {
  codeOf,
  HoldfastError,
  LIMITS,
  ROOT_INODE,
  ROOT_VOLUME,
  sharedMemoryText,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type Log, logFormat, logOutput, Workers, withDeadline } from '@holdfast/runtime';
import pino from 'pino';
import { withBlockVolumes } from './block-volumes/block-volumes.ts';
import { answeringImageCommands } from './block-volumes/image-commands.ts';
import { startFlushing } from './block-volumes/image-flusher.ts';
import { ImageReserve } from './block-volumes/image-reserve.ts';
import { ImageWatch } from './block-volumes/image-watch.ts';
import { KnownImages } from './block-volumes/known-images.ts';
import { syncImages } from './block-volumes/sync-images.ts';
import { DatabaseServers, RunningServers, type ServerFile } from './daemon/database-servers.ts';
import { MountMetrics } from './daemon/metrics.ts';
import { serveMetrics } from './daemon/metrics-socket.ts';
import { type DaemonOptions, parseDaemonOptions } from './daemon/options.ts';
import { renewBy } from './daemon/renewal.ts';
import { type MountReports, startReports } from './daemon/reports.ts';
import { whileQuorum } from './daemon/while-quorum.ts';
import { callerMayMount } from './device/caller.ts';
import { leaveLogin } from './device/leave-login.ts';
import { showVolumes } from './device/volumes-mount.ts';
import { VolumeFences } from './fencing/fences.ts';
import { noteStaleFiles, staleFilesText } from './fencing/stale-files.ts';
import { brokenFlags } from './quirks/broken-flags.ts';
import { holderOf } from './restart/holder.ts';
import { clearState, loadInit, memoryDirectory, STATE_FILE } from './restart/restart.ts';
import type { MountObserver } from './server/dispatcher.ts';
import { MountServer } from './server/mount-server.ts';

const EXIT_UNSENT = 74;
const EXIT_RESTART = 75;
const EXIT_USELESS = 78;
/** Milliseconds that the session gets to end in order after an unmount. */
const CLOSE_MS_MAX = 5_000;
/** Milliseconds for the kernel to drop its caches before a handover. After them, other hosts have to wait for the next daemon. */
const CACHES_MS_MAX = LIMITS.sessionTrustMs + 1_000;
/** Milliseconds for the write-back of mapped pages before programs are cut off. */
const MAPPINGS_MS_MAX = 10_000;
/** And for that of the file systems in images. */
const IMAGES_MS_MAX = 20_000;
/** Milliseconds to send access times to the cluster. Other hosts must drop their caches first, which may take a lease. */
const ACCESSES_MS_MAX = LIMITS.sessionLeaseMs + 2_000;
/** Milliseconds in which failed requests are logged once, with their number. */
const FAILURES_EVERY_MS = 10_000;
/** Milliseconds in which changes of the stale files are coalesced. */
const STALE_PAUSE_MS = 100;
/** Milliseconds after which the port for metrics is tried again. */
const PORT_AGAIN_MS = 2_000;
/** Milliseconds that a new mount on a host without a peer waits to hear whether the cluster accepts its build. */
const FIRST_ANSWER_MS_MAX = 2_000;

const DAMAGED = "what was not synced is lost, and open files are stale; test this host's memory";

const log = pino(logFormat('mount', 'info'), logOutput(process.stderr));
const workers = new Workers(log);

const runningServers = new RunningServers();

/** Metrics count every failed request. The log gets only the first failure of each interval, with a count. */
class LoggingObserver implements MountObserver {
  readonly #metrics: MountMetrics;
  readonly #meter: MountReports['meter'];
  readonly #log: Log;
  readonly #databases: DatabaseServers;
  readonly onStale: () => void;
  #failures = 0;
  #quietUntilMs = 0;

  constructor(
    metrics: MountMetrics,
    reports: MountReports,
    client: ClusterClient,
    onStale: () => void,
  ) {
    this.#databases = new DatabaseServers(client, (fields) => log.warn(fields));
    this.#metrics = metrics;
    this.#meter = reports.meter;
    this.#log = reports.log;
    this.onStale = onStale;
  }

  onServerFile(file: ServerFile): void {
    // A backup or an upload may have the same names, and must not take the volume from programs on other hosts.
    if (runningServers.add(file)) this.#databases.noticed(file);
  }

  onRequest(op: string, seconds: number, errno: number, bytes: number, volume: number): void {
    this.#metrics.onRequest(op, seconds, errno, bytes);
    // A wait for a lock is the programs' own doing, and would hide all other latency.
    if (op !== 'setlkw') this.#meter.request(volume, seconds, bytes, op === 'write');
  }

  onProblem(event: string, fields: Readonly<Record<string, unknown>>): void {
    this.#metrics.onProblem(event, fields);
    if (event !== 'request.failed' && event !== 'request.postponed') {
      this.#log.warn({ event, ...fields });
      return;
    }
    if (event === 'request.failed') this.#meter.failure();
    this.#failures += 1;
    if (performance.now() < this.#quietUntilMs) return;
    this.#log.warn({ event, ...fields, failures: this.#failures });
    this.#failures = 0;
    this.#quietUntilMs = performance.now() + FAILURES_EVERY_MS;
  }
}

/** Returns whether an earlier daemon has served this mount. Otherwise what is left of an earlier mount is removed. */
function takeOverState(stateDirectory: string): boolean {
  mkdirSync(stateDirectory, { recursive: true, mode: 0o700 });
  const isSuccessor = inherited(() => loadInit(stateDirectory)) !== undefined;
  if (!isSuccessor) clearState(stateDirectory);
  runningServers.keepIn(join(stateDirectory, STATE_FILE.servers));
  return isSuccessor;
}

async function run(options: DaemonOptions): Promise<number> {
  const { stateDirectory, mountpoint } = options;
  const isSuccessor = takeOverState(stateDirectory);
  const journalDirectory = memoryDirectory(stateDirectory, 'session');
  mkdirSync(journalDirectory, { recursive: true, mode: 0o700 });
  flushCompileCache(); // for a quick start of the next daemon, should this one be killed
  const isIoFlusher = setIoFlusher() >= 0;
  giveMemoryBackWhenIdle();
  warnOfUnclosedFiles();
  const client: ClusterClient = await ClusterClient.create({
    part: 'mount',
    dataDirectory: options.dataDirectory,
    addresses: options.addresses,
    journalDirectory,
    isInUse: (volume) => runningServers.runIn(volume),
    isUpgrading: () => holderOf(stateDirectory) !== undefined,
    onChangesLost: (volume, error) => reports.log.error({ event: 'changes.lost', volume, error }),
    onChangesDamaged: (where) =>
      reports.log.error({ event: 'changes.damaged', where, message: DAMAGED }),
    onSharedMemoryRefused: (volume, use) =>
      reports.log.warn({
        event: 'shared-memory.refused',
        volume,
        ...use,
        message: sharedMemoryText(use),
      }),
    listAccess: options.listAccess,
    ...(options.operationWaitMs !== undefined && { operationWaitMs: options.operationWaitMs }),
  });
  if (!isSuccessor) await refuseOldBuild(client);
  watchCertificate(client, options);
  const blocks = blockVolumesOf(options, client, () => server);
  const reports = startReports(client, mountpoint, { log, workers }, blocks.watch);
  const metrics = new MountMetrics(() => ({
    openFiles: server.openFiles,
    inFlight: server.inFlight,
    ...client.holdings,
  }));
  const fences =
    options.volumesPath === undefined ? undefined : new VolumeFences(options.volumesPath);
  const staleVolumes = new StaleVolumes(() => server.staleFiles, client, options, reports.log);
  const server: MountServer = inherited(() =>
    MountServer.start({
      descriptor: options.descriptor,
      mountpoint,
      ...namespaceOf(client, blocks, () => server),
      stateDirectory,
      backoffMs: 1000 * (Number(process.env['HOLDFAST_BACKOFF_SECONDS']) || 0),
      fences,
      features: { clusterLocks: true },
      withoutFlags: brokenFlags(),
      observer: new LoggingObserver(metrics, reports, client, () => staleVolumes.changed()),
    }),
  );
  neverHangAtExit(server);
  if (fences !== undefined) fenceLostVolumes(fences, server, client, blocks.images);
  if (options.volumesPath !== undefined) showForContainers(options.volumesPath, options);
  staleVolumes.changed(); // those of an earlier daemon
  if (isSuccessor)
    client
      .resumeSessions()
      .catch((error: unknown) => log.warn({ event: 'sessions.not-resumed', error }));
  // Programs are using the mount, so it must not exit just because another process took the port during a restart.
  const failed = (error: Error): void => log.error({ event: 'metrics.failed', error });
  if (options.metrics !== undefined) await serveAtPort(metrics, options.metrics, failed);
  await serveMetrics(stateDirectory, metrics, answeringImageCommands(blocks)).catch(failed);
  reports.log.info({ event: 'mount.served', mountpoint, openFiles: server.openFiles, isIoFlusher });
  const status = await end(server, client, blocks.images);
  if (status === 0) noteSent(stateDirectory);
  return status;
}

function blockVolumesOf(
  { stateDirectory, mountpoint }: DaemonOptions,
  client: ClusterClient,
  server: () => MountServer,
) {
  const images = new KnownImages(join(stateDirectory, STATE_FILE.images));
  startFlushing({ mountpoint, images, client, workers });
  const watch = new ImageWatch({ mountpoint, images, server, client });
  return { images, watch, reserve: new ImageReserve() };
}

function namespaceOf(
  client: ClusterClient,
  blocks: { images: KnownImages; reserve: ImageReserve },
  server: () => MountServer,
) {
  const list = { volume: ROOT_VOLUME, ino: ROOT_INODE };
  const fileSystem = withBlockVolumes(client.fileSystem(), {
    volumes: client.volumes,
    ...blocks,
    mayMount: callerMayMount,
    dropName: (name) => {
      const failed = (error: unknown): void => log.warn({ event: 'name.kept', name, error });
      server().dropName(list, name).catch(failed);
    },
  });
  const { volumes } = client;
  return {
    fileSystem,
    hasImage: (volume: VolumeNumber) => blocks.images.has(volume),
    limitsOf: (volume: VolumeNumber) =>
      volumes.recentPolicy(volume) ?? volumes.knownByNumber(volume)?.policy,
  };
}

/**
 * Reads an earlier daemon's state, and exits for good if it is damaged: every later daemon would fail too, and programs would
 * hang.
 */
function inherited<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (codeOf(error) !== 'CORRUPT') throw error;
    log.fatal({ event: 'mount.failed', error });
    return process.exit(EXIT_USELESS);
  }
}

/**
 * Node.js waits for its threads at exit, and a notification may be waiting for the next daemon. The keeper starts that one
 * when this one is killed, whether all threads have ended or not.
 */
function neverHangAtExit(server: MountServer): void {
  // Node.js would print it only after the 'exit' event.
  process.on('uncaughtExceptionMonitor', (error) => {
    if (!isUnclosedFile(error)) log.fatal({ event: 'mount.failed', error });
  });
  process.on('exit', (status) => {
    const isFollowed = ![0, EXIT_UNSENT, EXIT_USELESS].includes(status);
    if (isFollowed && server.isNotifying) process.kill(process.pid, 'SIGKILL');
  });
}

/** A killed daemon keeps the port until its last thread has ended, which may be after the start of this one. */
async function serveAtPort(
  metrics: MountMetrics,
  address: NonNullable<DaemonOptions['metrics']>,
  failed: (error: Error) => void,
): Promise<void> {
  await metrics.serve(address).catch((error: Error) => {
    failed(error);
    setTimeout(() => void serveAtPort(metrics, address, () => {}), PORT_AGAIN_MS).unref();
  });
}

function noteSent(stateDirectory: string): void {
  try {
    writeFileSync(join(stateDirectory, 'sent'), 'all\n');
  } catch (error) {
    // A keeper needs only the exit status, which must stay 0.
    log.warn({ event: 'mount.end-not-noted', error });
  }
}

/** Waits for the end of this daemon, and sends what is left. Resolves to the exit status. */
async function end(
  server: MountServer,
  client: ClusterClient,
  images: KnownImages,
): Promise<number> {
  const outcome = await new Promise<'unmounted' | 'handover' | 'cut-off'>((resolve, reject) => {
    server.ended.then(() => resolve('unmounted'), reject);
    // Not `once`: a second signal would kill the daemon while it sends what is left.
    process.on('SIGTERM', () => resolve('handover'));
    process.on('SIGUSR2', () => resolve('cut-off'));
  });
  log.info({ event: `mount.${outcome}` });
  // During an upgrade, the shards must hear of it before this host's peer stops too.
  const heartbeats = outcome === 'handover' ? client.sendHeartbeats() : Promise.resolve();
  const areImagesSent =
    outcome !== 'cut-off' ||
    !images.isAnyOpen ||
    (await sent(withDeadline('images', IMAGES_MS_MAX, syncImages)));
  const areMappingsSent =
    outcome !== 'cut-off' ||
    (await sent(withDeadline('mapped pages', MAPPINGS_MS_MAX, () => server.writeMappingsBack())));
  // This must run while requests are still served, because the kernel may have pages to write back.
  const dropCaches = () => Promise.race([client.stopCaching(), server.ended]);
  const areCachesDropped =
    outcome === 'handover' && (await step('caches', CACHES_MS_MAX, dropCaches));
  if (outcome !== 'unmounted') await server.stop();
  if (outcome === 'handover') {
    // The next daemon would send it too, but when the host is being shut down there is none.
    await step('release', CLOSE_MS_MAX, () =>
      sent(areCachesDropped ? client.release() : client.sync()),
    );
    await step('heartbeats', CLOSE_MS_MAX, () => heartbeats);
    await client.abandon();
    return EXIT_RESTART;
  }
  const isSent = await sent(client.sync());
  // The last hosts of a cluster that is being stopped have no quorum to send to.
  await step('access times', ACCESSES_MS_MAX, () => whileQuorum(client, client.tellAccesses()));
  await step('close', CLOSE_MS_MAX, () => whileQuorum(client, client.close()));
  if (outcome === 'cut-off') await server.cutOff();
  return isSent && areImagesSent && areMappingsSent ? 0 : EXIT_UNSENT;
}

/**
 * Runs a step of the shutdown, and returns whether it succeeded in time. A failure is only logged: the next step may still
 * succeed.
 */
async function step(name: string, limitMs: number, work: () => Promise<unknown>): Promise<boolean> {
  try {
    await withDeadline(name, limitMs, work);
    return true;
  } catch (error) {
    if (!(error instanceof HoldfastError)) throw error;
    log.warn({ event: 'mount.step-unfinished', step: name, error });
    return false;
  }
}

/** Whether what programs did has reached the cluster; logs why not. */
async function sent(sending: Promise<void>): Promise<boolean> {
  try {
    await sending;
    return true;
  } catch (error) {
    log.error({ event: 'changes.unsent', error });
    return false;
  }
}

function showForContainers(path: string, { mountpoint, stateDirectory }: DaemonOptions): void {
  try {
    showVolumes(mountpoint, path, join(stateDirectory, 'volumes'));
  } catch (error) {
    // The volume driver refuses every volume then, and says that nothing is mounted there.
    log.error({ event: 'volumes.failed', error });
  }
}

/**
 * When a session ends: fences its volumes that had files open or unsent changes, and those for one host at a time.
 * A block volume is also fenced when its image becomes stale in any other way, since the kernel's cache of it is then wrong.
 */
function fenceLostVolumes(
  fences: VolumeFences,
  server: MountServer,
  client: ClusterClient,
  images: KnownImages,
): void {
  // The server registered its listener earlier, so it has already marked the files as stale.
  client.fileSystem().onInvalidate(async (what) => {
    if (what.what !== 'handles') return;
    if (what.why !== 'session-ended' && images.nameOfOpen(what.volume) === undefined) return;
    const isSingle = client.volumes.knownByNumber(what.volume)?.policy.access === 'single';
    const isInUse = server.staleFiles.has(what.volume) || client.hasUnsent(what.volume);
    try {
      if (isSingle || isInUse) fences.raise(what.volume);
    } catch (error) {
      // /run is full. Open files are stale all the same, and the next daemon would fare no better.
      log.error({ event: 'fence.failed', volume: what.volume, error });
    }
  });
}

/** Reports to operators the volumes in which programs have stale files open. */
class StaleVolumes {
  readonly #staleFiles: () => ReadonlyMap<VolumeNumber, number>;
  readonly #client: ClusterClient;
  readonly #options: DaemonOptions;
  readonly #log: Log;
  #told: ReadonlyMap<VolumeNumber, number> = new Map();
  #isDue = false;

  constructor(
    staleFiles: () => ReadonlyMap<VolumeNumber, number>,
    client: ClusterClient,
    options: DaemonOptions,
    logger: Log,
  ) {
    this.#log = logger;
    this.#staleFiles = staleFiles;
    this.#client = client;
    this.#options = options;
  }

  /** Schedules a report. A program that exits closes all its files at once, which should give only one. */
  changed(): void {
    if (this.#isDue) return;
    this.#isDue = true;
    setTimeout(() => {
      this.#isDue = false;
      this.#tell();
    }, STALE_PAUSE_MS).unref();
  }

  #tell(): void {
    const { stateDirectory, dataDirectory } = this.#options;
    const staleFiles = this.#staleFiles();
    for (const [volume, files] of staleFiles) {
      if (files <= (this.#told.get(volume) ?? 0)) continue;
      const name = this.#client.volumes.knownByNumber(volume)?.name ?? volume;
      this.#log.error({
        event: 'volume.stale',
        volume: name,
        files,
        message: staleFilesText(files),
      });
    }
    this.#told = staleFiles;
    try {
      noteStaleFiles(stateDirectory, dataDirectory, staleFiles);
    } catch (error) {
      // The file only informs operators, so this is no reason to exit.
      log.warn({ event: 'volume.stale-not-noted', error });
    }
  }
}

/** Throws NEWER_FORMAT if this build is below the cluster's feature level. Beside a peer, the data directory has told that already. */
async function refuseOldBuild({ cluster }: ClusterClient): Promise<void> {
  if (cluster.identity.number !== undefined) return;
  // A mount also starts while no peer answers.
  await withDeadline('the map', FIRST_ANSWER_MS_MAX, () => cluster.ready()).catch(
    (cause: Error) => {
      if (codeOf(cause) === 'OTHER_VERSION')
        throw new HoldfastError('NEWER_FORMAT', cause.message, { cause });
    },
  );
}

function watchCertificate(client: ClusterClient, options: DaemonOptions): void {
  client.watchCertificate({
    renew: async () => {
      const { renewBy: program, dataDirectory } = options;
      if (program === undefined) throw new HoldfastError('BAD_CONFIG', 'no --renew-by was given');
      await renewBy(program, dataDirectory);
    },
    report: (event, fields) => log.warn({ event, ...fields }),
  });
}

/** Whether starting again cannot help: wrong arguments, no identity, an old kernel. */
function isUseless(error: unknown): boolean {
  return error instanceof HoldfastError && error.kind === 'refusal';
}

// A terminal's signals reach the keeper too, which says what to do: there may still be something to send.
process.on('SIGINT', () => {}).on('SIGHUP', () => {});
leaveLogin(log);

try {
  // Lock waits of a daemon that hands over, or timers of a lost cluster, must not hold the process.
  process.exit(await run(parseDaemonOptions(process.argv.slice(2))));
} catch (error) {
  log.fatal({ event: 'mount.failed', error });
  process.exit(isUseless(error) ? EXIT_USELESS : EXIT_RESTART);
}
