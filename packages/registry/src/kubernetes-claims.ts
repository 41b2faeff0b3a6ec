/** Which PersistentVolumeClaim of Kubernetes a volume is for. */
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { done, refuse, unchanged } from './results.ts';

/** See the change's own description. */
export function noteKubernetesClaim(
  records: RegistryRecords,
  { volume: number, name, boundAs }: ChangeOf<'note-kubernetes-claim'>,
): RegistryResult {
  const volume = records.volumes.get(number);
  if (volume === undefined) return refuse('NOT_FOUND', `there is no volume number ${number}`);
  const known = volume.record.kubernetesClaim;
  const isRival = boundAs !== undefined && (known?.boundAs ?? boundAs) !== boundAs;
  if (known !== undefined && (known.name !== name || isRival))
    return refuse('CONFLICT', `volume '${volume.record.name}' belongs to another claim`);
  if (known !== undefined && (boundAs === undefined || known.boundAs !== undefined))
    return unchanged({ volume: volume.record });
  const kubernetesClaim = { name, ...(boundAs !== undefined && { boundAs }) };
  const record = { ...volume.record, kubernetesClaim };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}
