/** What the option `erasure` needs of the cluster and of its partition table. */
import { DATA_PARTS_MAX, dataPeers, type VolumePolicy, whyNoCode } from '@holdfast/protocol';
import type { RegistryResult } from './commands.ts';
import type { ClusterRecord, RegistryRecords } from './records.ts';
import { refuse } from './results.ts';

/** Refuses parts that are asked for now and have too few hosts. A volume that has the option keeps it when hosts leave. */
export function lacksHosts(
  records: RegistryRecords,
  { erasure = 0 }: Partial<VolumePolicy>,
): RegistryResult | undefined {
  const why = whyNoCode(dataPeers(records.map?.peers ?? []), erasure);
  return why === undefined ? undefined : refuse('CONFLICT', `${why}; add hosts first`);
}

/** The change of the table that a policy needs, if any. Rows get room for the widest code, which hosts that join later will fill. */
export function tableFor(
  { tableWidth, parityMin }: ClusterRecord,
  { replicas, erasure = 0 }: VolumePolicy,
): Pick<ClusterRecord, 'tableWidth' | 'parityMin'> | undefined {
  const width = Math.max(tableWidth, replicas, erasure && DATA_PARTS_MAX + erasure);
  if (erasure > 0 && erasure < (parityMin ?? Number.POSITIVE_INFINITY))
    return { tableWidth: width, parityMin: erasure };
  return width > tableWidth ? { tableWidth: width } : undefined;
}
