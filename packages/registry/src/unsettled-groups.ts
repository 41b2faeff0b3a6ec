/** Notes the group snapshots that are under way, so that the next leader can clear away one that was left half taken. */
import { type ChangeOf, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse, unchanged } from './results.ts';

/** See the change's own description; likewise below. */
export function beginGroup(
  records: RegistryRecords,
  { id, name, volumes }: ChangeOf<'begin-group'>,
): RegistryResult {
  const all = records.present.unsettledGroups ?? [];
  if (all.some((one) => one.id === id)) return unchanged();
  if (all.length >= REGISTRY_LIMITS.unsettledGroupsMax)
    return refuse('CONFLICT', `${all.length} snapshots of groups are under way; try again later`);
  records.setCluster({ unsettledGroups: [...all, { id, name, volumes }] });
  return changed();
}

export function endGroup(records: RegistryRecords, { id }: ChangeOf<'end-group'>): RegistryResult {
  const all = records.present.unsettledGroups ?? [];
  if (!all.some((one) => one.id === id)) return unchanged();
  records.setCluster({ unsettledGroups: all.filter((one) => one.id !== id) });
  return changed();
}
