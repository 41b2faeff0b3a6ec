/**
 * A volume's shard enforces its quota and access, and hears of a change after the registry. Until it has, the volume is
 * in doubt here, so that the leader can tell the shard when whoever changed the policy is gone.
 */
import type { ChangeOf, RegistryResult } from './commands.ts';
import { refuseLateSet } from './late-changes.ts';
import type { RegistryRecords } from './records.ts';
import { changed, done, refuse, unchanged } from './results.ts';

/** See the change's own description; likewise below. */
export function doubtPolicy(
  records: RegistryRecords,
  change: ChangeOf<'doubt-policy'>,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume === undefined)
    return refuse('NOT_FOUND', `there is no volume number ${change.volume}`);
  const late = refuseLateSet(volume, change, ['access']);
  if (late !== undefined) return late;
  const revision = records.present.answered;
  records.putVolume({ ...volume, doubtRevision: revision });
  return done({ volume: volume.record, revision });
}

export function policyTold(
  records: RegistryRecords,
  change: ChangeOf<'policy-told'>,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume?.doubtRevision === undefined || volume.doubtRevision > change.revision)
    return unchanged();
  const { doubtRevision: _, ...told } = volume;
  const { databaseHost: _host, ...record } = volume.record;
  records.putVolume({ ...told, record });
  return changed();
}
