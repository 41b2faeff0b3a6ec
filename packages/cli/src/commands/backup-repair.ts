import { type RepairResult, repair } from '@holdfast/backup';
import { stopReason } from '@holdfast/host/stop-signal';
import { openPlace, type PlaceOptions } from '@holdfast/volume-jobs/backup/repository-place';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { withPlace } from '../place-options.ts';
import { warningTo } from '../warnings.ts';

interface RepairCommandOptions extends PlaceOptions {
  readonly readData?: boolean;
}

/** `holdfast backup repo repair` */
export function addRepair(repository: Command): void {
  withPlace(repository.command('repair'))
    .description(
      'repair a damaged repository: correct its indexes and remove what is lost, so that the next backups send it again',
    )
    .option('--read-data', 'also read every pack, to find and remove wrong bytes')
    .action(async (options: RepairCommandOptions, command: Command) => {
      const { dataDirectory, output } = contextOf(command);
      const { repository } = await openPlace(options, dataDirectory, warningTo(output));
      const result = await repair(repository, {
        readData: options.readData === true,
        lockWaitMs: options.retryLock * 1_000,
        signal: stopReason((signal) => `stopped by ${signal}; run it again`),
      });
      output.result(result, () => repairLines(result));
    });
}

function repairLines(result: RepairResult): string[] {
  const { indexesDamaged, packsFound, packsGone, packsDamaged, blobsSaved, blobsLost } = result;
  const changes = indexesDamaged + packsFound + packsGone + packsDamaged;
  if (changes === 0) return ['nothing to repair'];
  return [
    `${indexesDamaged} damaged indexes rebuilt, ${packsFound} packs listed again`,
    `${packsGone} packs are gone; ${packsDamaged} were damaged and removed, ${blobsSaved} blobs copied out of them`,
    blobsLost === 0
      ? "all that the indexes listed is there; 'holdfast backup verify' says whether a backup lacks something"
      : `${blobsLost} blobs are lost: the next 'holdfast backup create' of each volume that lost something reads everything and sends again what it still holds; 'holdfast backup verify' then names what earlier backups lack`,
  ];
}
