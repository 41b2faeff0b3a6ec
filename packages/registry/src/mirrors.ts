/** Keeps the records of mirrors, and marks the volumes that they make read-only. What a role may become is decided in `control`. */
import type { MirrorRecord } from '@holdfast/protocol';
import { type ChangeOf, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse } from './results.ts';

/** See the change's own description. The answer is kept, so it has nothing of the record. */
export function putMirror(
  records: RegistryRecords,
  { mirror }: ChangeOf<'put-mirror'>,
): RegistryResult {
  const { name, volumes } = mirror;
  const known = records.mirrors.get(name);
  if (mirror.revision !== (known?.revision ?? 0) + 1 || (known && known.id !== mirror.id))
    return refuse('CONFLICT', `mirror '${name}' was changed meanwhile; try again`, { stale: true });
  if (known === undefined && records.mirrors.size >= REGISTRY_LIMITS.mirrorsMax)
    return refuse('CONFLICT', `a cluster has at most ${REGISTRY_LIMITS.mirrorsMax} mirrors`);
  for (const volume of volumes) {
    const other = mirrorOf(records, volume);
    if (other !== undefined && other.name !== name)
      return refuse('CONFLICT', `volume '${volume}' is in mirror '${other.name}' already`);
    const { attachedTo = [], isStandby } = records.volumeNamed(volume)?.record ?? {};
    if (mirror.role !== 'primary' && isStandby !== true && attachedTo.length > 0)
      return refuse(
        'CONFLICT',
        `volume '${volume}' is in use on ${attachedTo.join(', ')}; stop what uses it first`,
        { attachedTo },
      );
  }
  records.putMirror(mirror);
  markStandbys(records);
  return changed();
}

/** See the change's own description. */
export function removeMirror(
  records: RegistryRecords,
  { name }: ChangeOf<'remove-mirror'>,
): RegistryResult {
  if (!records.mirrors.has(name)) return refuse('NOT_FOUND', `there is no mirror '${name}'`);
  records.deleteMirror(name);
  markStandbys(records);
  return changed();
}

/** Refuses to remove or rename a copy that a promotion would need. It looks unused, so a clean-up would take it. */
export function refuseNeededCopy(
  records: RegistryRecords,
  volume: string,
): RegistryResult | undefined {
  const mirror = mirrorOf(records, volume);
  if (mirror?.role !== 'standby' && mirror?.role !== 'promoting') return undefined;
  const isStuck = mirror.problem !== '' && mirror.stuckCopy === volume;
  if (isStuck || !mirror.synced?.volumes.includes(volume)) return undefined;
  return refuse(
    'CONFLICT',
    `volume '${volume}' is the standby's copy in mirror '${mirror.name}'; first leave it out with 'holdfast mirror create --replace' on the primary, or end the mirror with 'holdfast mirror rm ${mirror.name}'`,
  );
}

function mirrorOf(records: RegistryRecords, volume: string): MirrorRecord | undefined {
  return records.mirrors.values().find(({ volumes }) => volumes.includes(volume));
}

/** Makes each volume's `isStandby` follow the mirrors, and has the leader tell its shard. */
function markStandbys(records: RegistryRecords): void {
  const copies = records.mirrors.values().filter(({ role }) => role !== 'primary');
  const names = new Set(copies.flatMap(({ volumes }) => volumes));
  for (const volume of records.volumes.values()) {
    const { record } = volume;
    const isStandby = names.has(record.name);
    if (isStandby === (record.isStandby === true)) continue;
    const doubtRevision = records.present.answered;
    records.putVolume({ ...volume, record: { ...record, isStandby }, doubtRevision });
  }
}

/** After a volume has got a name: whoever makes one that a standby expects gets it read-only. */
export function markIfStandby(records: RegistryRecords, result: RegistryResult): RegistryResult {
  if (!result.ok || result.answer.volume === undefined) return result;
  const { volume } = result.answer;
  if (volume.isStandby !== true && mirrorOf(records, volume.name) === undefined) return result;
  markStandbys(records);
  const marked = records.volumes.get(volume.number)?.record ?? volume;
  return { ...result, answer: { ...result.answer, volume: marked } };
}
