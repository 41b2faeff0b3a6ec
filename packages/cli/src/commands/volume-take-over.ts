import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { stopReason } from '@holdfast/host/stop-signal';
import { HoldfastError, type VolumePolicy } from '@holdfast/protocol';
import { ENGINE_SOCKET, EngineApi } from '@holdfast/volume-driver/engine-api';
import { LocalVolumes } from '@holdfast/volume-driver/local-volumes';
import { takeOverVolume } from '@holdfast/volume-jobs/restore/take-over';
import type { FindLocalVolume } from '@holdfast/volume-jobs/restore/volume-restorer';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { CommandContext } from '../context.ts';
import { ProgressLine } from '../progress.ts';
import { Warnings } from '../warnings.ts';

/** Asks the engine at a socket; '' when there is no engine. */
export function localVolumesAt(socketPath: string): FindLocalVolume {
  const volumes = new LocalVolumes(new EngineApi(socketPath));
  return async (name) => {
    if (socketPath === '')
      throw new HoldfastError('BAD_REQUEST', 'there is no Docker engine to ask for its volumes');
    return volumes.directoryOf(name);
  };
}

/** `holdfast volume create --import-volume`: a new volume with the content of a local one of this host. */
export async function createTakenOver(
  { dataDirectory, output }: CommandContext,
  request: {
    readonly name: string;
    readonly localVolume: string;
    readonly policy: Partial<VolumePolicy>;
  },
): Promise<void> {
  const { name, localVolume } = request;
  const line = new ProgressLine('copy', output);
  const warnings = new Warnings(output, () => line.end());
  const client = await connectToCluster(dataDirectory, { triesAgain: true });
  try {
    await takeOverVolume(client, request, {
      report: (event, { entry, what, reason }) => {
        if (event === 'restore.attribute')
          warnings.add(String(entry), `${String(what)}: ${String(reason)}`);
      },
      localVolume: localVolumesAt(ENGINE_SOCKET),
      mounts: hostMounts(dataDirectory),
      onProgress: ({ files, bytes, filesExpected = 0, bytesExpected = 0 }) => {
        line.expect({ files: filesExpected, bytes: bytesExpected });
        line.update({ files, bytes });
      },
      signal: stopReason((signal) => `stopped by ${signal}; nothing is left behind`),
    });
    line.end();
    output.result({ name, from: localVolume, warnings: warnings.count }, () => [
      `volume ${name} is ready, with all that the local volume ${localVolume} has; that is still there${name === localVolume ? ', and containers of this host get it in place of the new one' : ''} ('docker volume rm ${localVolume}' removes it)`,
    ]);
  } finally {
    line.end();
    warnings.end();
    await client.close();
  }
}
