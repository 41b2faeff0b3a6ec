/**
 * Tells what the volumes of backups are called now. A backup never changes, so it keeps the path and tags of its day. It belongs to
 * its volume by cluster and number. No I/O.
 */
import type { BackupSnapshot } from '@holdfast/backup';
import type { VolumeRecord } from '@holdfast/protocol';
import {
  backedUpVolume,
  backupHost,
  continuedBackup,
  continuedBy,
  type NamedBackup,
  sourceOf,
  volumeNumberOf,
} from './lineage.ts';

type Backup = Pick<BackupSnapshot, 'id' | 'hostname' | 'tags' | 'timeNs'>;

/** The cluster that asks, and its volumes. */
export interface AskingCluster {
  readonly clusterId: string;
  readonly volumes: readonly Pick<
    VolumeRecord,
    'name' | 'number' | 'formerNames' | 'restore' | 'restoredBackup'
  >[];
}

/** Who knows names, beside the backups themselves. */
export interface NameSources {
  readonly cluster?: AskingCluster | undefined;
  /** The settings that clusters have saved in the repository. `savedAt` is ISO 8601. */
  readonly saved: readonly {
    readonly savedAt: string;
    readonly settings: {
      readonly clusterId: string;
      readonly volumes: readonly { readonly name: string; readonly number: number }[];
    };
  }[];
}

/** The backups, oldest first as they are given, with `presentName` on those whose volume has another name by now. */
export function withPresentNames<T extends Backup>(
  all: readonly T[],
  { cluster, saved }: NameSources,
): (T & NamedBackup)[] {
  const sources = Map.groupBy(
    all.filter((one) => volumeNumberOf(one) !== undefined),
    sourceOf,
  );
  const names = new Map(
    [...sources].map(([source, own]) => [source, backedUpVolume(own.at(-1) as T)]),
  );
  for (const { savedAt, settings } of saved)
    for (const { name, number } of settings.volumes) {
      const source = sourceIn(settings.clusterId, number);
      const newestMs = Number((sources.get(source)?.at(-1)?.timeNs ?? 0n) / 1_000_000n);
      if (newestMs <= Date.parse(savedAt)) names.set(source, name);
    }
  if (cluster !== undefined) nameByCluster(names, sources, cluster);
  return all.map((backup) => {
    const [then, presentName] = [backedUpVolume(backup), names.get(sourceOf(backup))];
    return then === '' || presentName === undefined || presentName === then
      ? backup
      : { ...backup, presentName };
  });
}

function sourceIn(clusterId: string, number: number): string {
  return `${backupHost(clusterId)}/${number}`;
}

/** A volume that was restored in the place of a lost one has that one's backups too, and takes them along to a new name. */
function nameByCluster(
  names: Map<string, string>,
  sources: ReadonlyMap<string, readonly Backup[]>,
  { clusterId, volumes }: AskingCluster,
): void {
  const sourceOfId = new Map(
    [...sources].flatMap(([source, own]) => own.map(({ id }) => [id, source] as const)),
  );
  const named = new Set<string>();
  const give = (source: string, name: string): void => {
    named.add(source);
    names.set(source, name);
  };
  for (const { name, number } of volumes) give(sourceIn(clusterId, number), name);
  const originsOf = (source: string): (string | undefined)[] =>
    (sources.get(source) ?? []).map(continuedBy);
  // A volume that still has the lost one's name comes first.
  for (const isRenamed of [false, true])
    for (const volume of volumes) {
      const called = isRenamed ? (volume.formerNames ?? []) : [volume.name];
      const ids = new Set([
        continuedBackup(volume),
        ...originsOf(sourceIn(clusterId, volume.number)),
      ]);
      for (const id of ids) {
        const lost = sourceOfId.get(id ?? '');
        if (lost === undefined || named.has(lost) || !called.includes(names.get(lost) ?? ''))
          continue;
        give(lost, volume.name);
        for (const earlier of originsOf(lost)) ids.add(earlier);
      }
    }
}
