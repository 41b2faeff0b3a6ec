import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { type BackupSource, bytesText, type VolumePolicy } from '@holdfast/protocol';
import { restoreToVolume } from '@holdfast/volume-jobs/backup/backup-volume';
import { askingCluster, chooseSource } from '@holdfast/volume-jobs/backup/choose-backup';
import { openPlace, placeFromEnvironment } from '@holdfast/volume-jobs/backup/repository-place';
import { policyLines } from '@holdfast/volume-jobs/restore/policy';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { timeText } from '@holdfast/volume-jobs/time-text';
import { copied } from '@holdfast/volume-jobs/work-done';
import type { CommandContext } from '../context.ts';
import { filesText } from '../progress.ts';
import { warningTo } from '../warnings.ts';
import { ID_SHOWN, namingDamaged, restoring, working } from './backup-work.ts';

/** `holdfast volume create --from-backup`: a new volume with the content of a backup, all or nothing. */
export async function createRestored(
  { dataDirectory, output }: CommandContext,
  {
    name,
    source,
    policy,
    withPolicy,
  }: {
    readonly name: string;
    readonly source: BackupSource;
    readonly policy: Partial<VolumePolicy>;
    readonly withPolicy: boolean;
  },
): Promise<void> {
  const place = placeFromEnvironment(source.repository);
  const client = await connectToCluster(dataDirectory);
  try {
    const { repository } = await openPlace(place, dataDirectory, warningTo(output));
    const cluster = await askingCluster(client);
    const snapshot = await namingDamaged(output, (onDamaged) =>
      chooseSource(repository, source, cluster, onDamaged),
    );
    const wanted = { name, policy, withPolicy, isForNew: true, mounts: hostMounts(dataDirectory) };
    const request = { snapshot, isExact: false, lockWaitMs: 0, ...wanted };
    const { counts, policy: came } = await working(output, `making ${name}`, place, (report) =>
      restoreToVolume(client, repository, request, restoring(report)),
    );
    const { id, timeNs } = snapshot;
    output.result({ name, id, time: timeText(timeNs), ...counts, ...came }, () => [
      `volume ${name} is ready, as backup ${id.slice(0, ID_SHOWN)} has it: ${filesText(copied(counts))}, ${bytesText(counts.bytesWritten)}`,
      ...policyLines(came),
    ]);
  } finally {
    await client.close();
  }
}
