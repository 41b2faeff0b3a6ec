import { mkdir } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { type ClientIdentity, ClusterClient, loadIdentity } from '@holdfast/client';
import { readStaleFiles } from '@holdfast/fuse-mount/stale-files';
import { routeOfClient } from '@holdfast/history/reports/reporter';
import { requireMember } from '@holdfast/host/data-directory';
import {
  DRIVER_RUNTIME,
  DRIVER_SOCKET,
  driverStateDirectory,
  innerDriverSocket,
} from '@holdfast/host/driver-sockets';
import { FillProcesses } from '@holdfast/host/fill-processes';
import { watchLeftImports } from '@holdfast/host/left-imports';
import { identityOfMount } from '@holdfast/host/mounts/mount-identity';
import { mountsDirectory } from '@holdfast/host/mounts/mount-target';
import { endSoon, stopSignal } from '@holdfast/host/stop-signal';
import { codeOf } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { ENGINE_SOCKET } from '@holdfast/volume-driver/engine-api';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { runsForLong } from '../memory.ts';

/** Where the engine looks for notes about drivers that have no socket. */
const NOTES_DIRECTORY = '/etc/docker/plugins';

interface DriverOptions {
  readonly mountPath: string;
  readonly socket: string;
  readonly engine: string;
}

/** `holdfast volume-driver` */
export function addVolumeDriver(program: Command): void {
  program
    .command('volume-driver')
    .description("serve Docker's volume plugin protocol in the foreground")
    .option('--mount-path <path>', 'where volumes are mounted', '/mnt/cluster')
    .option(
      '--socket <path>',
      "the plugin's socket; its base name is the driver's name",
      DRIVER_SOCKET,
    )
    .option('--engine <path>', "the engine's socket, '' for none", ENGINE_SOCKET)
    .action(async (options: DriverOptions, command: Command) => {
      await runsForLong();
      const { dataDirectory } = contextOf(command);
      const [{ createLog }, { startVolumeDriver }, { ClusterBackend }, { attachmentsDirectory }] =
        await Promise.all([
          import('@holdfast/runtime/create-log'),
          import('@holdfast/volume-driver'),
          import('@holdfast/volume-driver/cluster-backend'),
          import('@holdfast/host/mounts/attachments'),
        ]);
      const identity = await prepareDriver(dataDirectory, options.mountPath);
      const log = createLog('info', 'volume-driver');
      const client = await ClusterClient.create({ dataDirectory, identity, part: 'volume-driver' });
      client.watchCertificate({
        renew: async (addresses) => {
          const { renewClient } = await import('@holdfast/node/renewal');
          await renewClient(dataDirectory, addresses, Date.now());
        },
        report: (event, fields) => log.warn({ event, ...fields }),
      });
      const fills = new FillProcesses(dataDirectory, options.engine);
      const staleFiles = () => readStaleFiles(mountsDirectory(), resolve(dataDirectory));
      const isOfRun = options.socket === innerDriverSocket();
      const isForEngine = isOfRun || dirname(options.socket) === dirname(DRIVER_SOCKET);
      const workers = new Workers(log);
      const driver = await startVolumeDriver({
        workers,
        backend: new ClusterBackend(client, fills, staleFiles),
        host: client.cluster.identity.name,
        stateDirectory: driverStateDirectory(dataDirectory),
        log,
        reports: routeOfClient(client.cluster),
        hooks: client.hooks,
        mountRoot: options.mountPath,
        attachmentsDirectory: attachmentsDirectory(identity),
        socketPath: options.socket,
        engineSocket: options.engine,
        ...(isOfRun && { runtimeDirectory: DRIVER_RUNTIME }),
        ...(isForEngine && { notesDirectory: NOTES_DIRECTORY }),
      });
      const stopWatching = watchLeftImports(client, fills, workers);
      await stopSignal();
      stopWatching();
      await driver.close();
      await fills.close();
      await client.close();
      endSoon();
    });
}

/**
 * Reads who the host is, and makes the driver's state directory. When the data disk has failed, a mount that still runs knows
 * the identity. Then nothing is made: `holdfast join` wants an empty data directory.
 */
async function prepareDriver(dataDirectory: string, mountPath: string): Promise<ClientIdentity> {
  try {
    await requireMember(dataDirectory);
    const identity = await loadIdentity(dataDirectory);
    await mkdir(driverStateDirectory(dataDirectory), { recursive: true });
    return identity;
  } catch (error) {
    const spare = codeOf(error) === 'NEWER_FORMAT' ? undefined : await identityOfMount(mountPath);
    if (spare === undefined) throw error;
    return spare;
  }
}
