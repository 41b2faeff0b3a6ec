import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { endSoon, stopReason } from '@holdfast/host/stop-signal';
import { ENGINE_SOCKET } from '@holdfast/volume-driver/engine-api';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';

/** `holdfast volume fill`: what the volume driver runs for `-o from-backup` and `-o import`. */
export function addVolumeFill(volume: Command): void {
  volume
    .command('fill <name>')
    .description(
      "go on filling a volume that was made with 'docker volume create -o from-backup' or '-o import'; the volume driver runs this by itself",
    )
    .option('--engine <path>', "the Docker engine's socket, '' for none", ENGINE_SOCKET)
    .action(async (name: string, { engine }: { readonly engine: string }, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const [{ restoreClaimed }, { localVolumesAt }, { createLog }] = await Promise.all([
        import('@holdfast/volume-jobs/restore/volume-restorer'),
        import('./volume-take-over.ts'),
        import('@holdfast/runtime/create-log'),
      ]);
      const log = createLog('info', 'volume-fill');
      const client = await connectToCluster(dataDirectory, { triesAgain: true });
      try {
        const outcome = await restoreClaimed(client, name, {
          localVolume: localVolumesAt(engine),
          mounts: hostMounts(dataDirectory),
          report: (event, fields) => log.info({ event, ...fields }),
          signal: stopReason((signal) => `stopped by ${signal}`),
        });
        output.result({ volume: name, outcome }, () => [`volume ${name}: ${outcome}`]);
        if (outcome !== 'done') process.exitCode = 1;
      } finally {
        await client.close();
        endSoon();
      }
    });
}
