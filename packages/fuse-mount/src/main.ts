/**
 * The mount daemon: serves /dev/fuse, which the keeper passes as a descriptor, with the cluster's
 * namespace. Exit status: 0 after an unmount, 74 when changes could not be sent then, 75 to be started again, 78 when
 * that is useless. Before 0 it writes to the file 'sent', since a killed keeper cannot pass the status on.
 * Signals: TERM hands over to the next daemon; USR2 ends as after an unmount, though files are still open.
 * INT is left to the keeper.
 */

import { mkdirSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { join } from 'node:path';
import { ClusterClient } from '@holdfast/client';
import { setIoFlusher } from '@holdfast/linux/memory';
import { giveMemoryBackWhenIdle } from '@holdfast/memory/idle';
import { warnOfUnclosedFiles } from '@holdfast/memory/unclosed-files';
import { ROOT_INODE, ROOT_VOLUME, sharedMemoryText, type VolumeNumber } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { withBlockVolumes } from './block-volumes/block-volumes.ts';
import { answeringImageCommands } from './block-volumes/image-commands.ts';
import { startFlushing } from './block-volumes/image-flusher.ts';
import { ImageReserve } from './block-volumes/image-reserve.ts';
import { ImageWatch } from './block-volumes/image-watch.ts';
import { KnownImages } from './block-volumes/known-images.ts';
import { refuseOldBuild, watchCertificate } from './daemon/admission.ts';
import { RunningServers } from './daemon/database-servers.ts';
import { exitStatusOf, inherited, neverHangAtExit } from './daemon/exit.ts';
import { log } from './daemon/log.ts';
import { LoggingObserver } from './daemon/logging-observer.ts';
import { fenceLostVolumes, StaleVolumes } from './daemon/lost-volumes.ts';
import { MountMetrics } from './daemon/metrics.ts';
import { serveMetrics } from './daemon/metrics-socket.ts';
import { type DaemonOptions, parseDaemonOptions } from './daemon/options.ts';
import { startReports } from './daemon/reports.ts';
import { untilShutDown } from './daemon/shutdown.ts';
import { callerMayMount } from './device/caller.ts';
import { leaveLogin } from './device/leave-login.ts';
import { showVolumes } from './device/volumes-mount.ts';
import { VolumeFences } from './fencing/fences.ts';
import type { ChangeSource } from './inotify/change-source.ts';
import { brokenFlags } from './quirks/broken-flags.ts';
import { holderOf } from './restart/holder.ts';
import { clearState, loadInit, memoryDirectory, STATE_FILE } from './restart/restart.ts';
import { MountServer } from './server/mount-server.ts';

/** Milliseconds after which the port for metrics is tried again. */
const PORT_AGAIN_MS = 2_000;

const DAMAGED = "what was not synced is lost, and open files are stale; test this host's memory";

const workers = new Workers(log);

const runningServers = new RunningServers();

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
    onChanged: (volume) => server.changedElsewhere(volume),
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
  const onStale = (): void => staleVolumes.changed();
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
      observer: new LoggingObserver({ metrics, reports, client, runningServers, onStale }),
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
  return untilShutDown(server, client, { images: blocks.images, stateDirectory });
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
  const source: ChangeSource = {
    ask: (volume, view) => client.watch(volume, view),
    nameOf: async (volume) => (await volumes.byNumber(volume)).name,
  };
  return {
    fileSystem,
    inotify: { source, workers },
    hasImage: (volume: VolumeNumber) => blocks.images.has(volume),
    limitsOf: (volume: VolumeNumber) =>
      volumes.recentPolicy(volume) ?? volumes.knownByNumber(volume)?.policy,
  };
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

function showForContainers(path: string, { mountpoint, stateDirectory }: DaemonOptions): void {
  try {
    showVolumes(mountpoint, path, join(stateDirectory, 'volumes'));
  } catch (error) {
    // The volume driver refuses every volume then, and says that nothing is mounted there.
    log.error({ event: 'volumes.failed', error });
  }
}

// A terminal's signals reach the keeper too, which says what to do: there may still be something to send.
process.on('SIGINT', () => {}).on('SIGHUP', () => {});
leaveLogin(log);

try {
  // Lock waits of a daemon that hands over, or timers of a lost cluster, must not hold the process.
  process.exit(await run(parseDaemonOptions(process.argv.slice(2))));
} catch (error) {
  log.fatal({ event: 'mount.failed', error });
  process.exit(exitStatusOf(error));
}
