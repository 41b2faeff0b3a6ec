/** What the hooks of a volume's containers did at its last scheduled snapshot. */
import { HOOK_FAILURE_MAX } from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { done, refuse } from './results.ts';

/** See the change's own description. `time` is the command's, ISO 8601. */
export function noteHooks(
  records: RegistryRecords,
  { volume: number, hosts, failure }: ChangeOf<'note-hooks'>,
  time: string,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume number ${number}`);
  const { hooks: _before, ...rest } = volume.record;
  const failed =
    failure === undefined
      ? undefined
      : { failure: failure.slice(0, HOOK_FAILURE_MAX), failedAt: time };
  const isEmpty = hosts.length === 0 && failed === undefined;
  const record = isEmpty ? rest : { ...rest, hooks: { hosts, ...failed } };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}
