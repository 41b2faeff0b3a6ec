/** Chooses backups so that the volumes of one application come from one instant. No I/O. */
import type { BackupSnapshot } from '@holdfast/backup';
import { groupTagOf } from '../backup/group-backups.ts';
import { SCHEDULE_TAG } from '../backup/keep-rules.ts';

type Backup = Pick<BackupSnapshot, 'id' | 'hostname' | 'tags' | 'timeNs'>;

/** A volume that has at least one backup. */
export interface BackedUpVolume<T extends Backup> {
  readonly name: string;
  /** The name of its group, by its option or its projects; '' for none. */
  readonly group: string;
  /** Without a schedule its last backup may be very old, and must not take the others back with it. */
  readonly isScheduled: boolean;
  /** Oldest first. */
  readonly backups: readonly T[];
  /** The backup that an earlier run has begun with, and that it keeps. */
  readonly begun?: T | undefined;
}

/** Volumes that need each other. */
export interface RebuiltApplication {
  /** Absent if only a backup that was made by hand says that they belong together. */
  readonly group?: string;
  readonly volumes: readonly string[];
  readonly isOfOneInstant: boolean;
}

/**
 * The backup of each volume by its name, and the applications. An application gets the newest instant that has all its volumes, or
 * else the most of them. With `isNewest`, each volume gets its own newest backup.
 */
export function chooseBackups<T extends Backup>(
  volumes: readonly BackedUpVolume<T>[],
  { isNewest }: { readonly isNewest: boolean },
): { chosen: ReadonlyMap<string, T | undefined>; applications: RebuiltApplication[] } {
  const chosen = new Map(volumes.map((one) => [one.name, one.begun ?? one.backups.at(-1)]));
  const applications = applicationsOf(volumes).map(({ members, ...named }) => {
    const scheduled = members.filter((one) => one.isScheduled);
    const instant = isNewest
      ? undefined
      : (bestInstant(scheduled) ?? bestInstant(members, lastRunOf(scheduled)));
    for (const { name, backups, begun } of members) {
      const backup = backups.findLast((one) => instantOf(one) === instant);
      if (backup !== undefined && begun === undefined) chosen.set(name, backup);
    }
    const instants = new Set(members.flatMap(({ name }) => chosen.get(name) ?? []).map(instantOf));
    return {
      ...named,
      volumes: members.map(({ name }) => name),
      isOfOneInstant: instants.size < 2,
    };
  });
  return { chosen, applications };
}

/** The same for the backups of one group, in whichever repositories they are. */
function instantOf(backup: Backup): string {
  return `${backup.hostname} ${groupTagOf(backup) ?? backup.id}`;
}

/** The time of their newest scheduled backup in nanoseconds; 0 if they have none. */
function lastRunOf(members: readonly BackedUpVolume<Backup>[]): bigint {
  const runs = members.flatMap(({ backups }) =>
    backups.filter(({ tags }) => tags.includes(SCHEDULE_TAG)),
  );
  return runs.sort((one, other) => Number(other.timeNs - one.timeNs))[0]?.timeNs ?? 0n;
}

/** Undefined if no two of them have one in common from `sinceNs` on. */
function bestInstant(members: readonly BackedUpVolume<Backup>[], sinceNs = 0n): string | undefined {
  const offers = members.flatMap(({ name, backups, begun }) =>
    (begun === undefined ? backups : [begun]).map((backup) => ({ name, backup })),
  );
  const oldestFirst = offers
    .filter(({ backup }) => backup.timeNs >= sinceNs)
    .sort((one, other) => Number(one.backup.timeNs - other.backup.timeNs));
  let best: { instant?: string; count: number } = { count: 2 };
  for (const [instant, some] of Map.groupBy(oldestFirst, ({ backup }) => instantOf(backup))) {
    const count = new Set(some.map(({ name }) => name)).size;
    if (count >= best.count) best = { instant, count };
  }
  return best.instant;
}

/** Those of two or more volumes. */
function applicationsOf<V extends BackedUpVolume<Backup>>(
  volumes: readonly V[],
): { group?: string; members: readonly V[] }[] {
  const named = [...Map.groupBy(volumes, ({ group }) => group)].filter(
    ([group, members]) => group !== '' && members.length > 1,
  );
  const placed = new Set(named.flatMap(([, members]) => members));
  return [
    ...named.map(([group, members]) => ({ group, members })),
    ...backedUpTogether(volumes.filter((one) => !placed.has(one))).map((members) => ({ members })),
  ];
}

/** Joins each volume with the others of its newest group backup. Volumes of different groups stay apart, as after a backup of '*'. */
function backedUpTogether<V extends BackedUpVolume<Backup>>(volumes: readonly V[]): V[][] {
  const parts = volumes.flatMap((volume) =>
    volume.backups.filter(groupTagOf).map((backup) => ({ volume, instant: instantOf(backup) })),
  );
  const byInstant = Map.groupBy(parts, ({ instant }) => instant);
  const newestOfEach = new Map(parts.map(({ volume, instant }) => [volume, instant]));
  const setOf = new Map<V, ReadonlySet<V>>();
  for (const instant of new Set(newestOfEach.values())) {
    const all = (byInstant.get(instant) ?? []).map(({ volume }) => volume);
    const isMixed = all.filter(({ group }) => group !== '').length > 1;
    const tied = isMixed ? all.filter(({ group }) => group === '') : all;
    const joined = new Set(tied.flatMap((one) => [...(setOf.get(one) ?? [one])]));
    for (const one of joined) setOf.set(one, joined);
  }
  const bySet = Map.groupBy(volumes, (one) => setOf.get(one) ?? one);
  return [...bySet.values()].filter((members) => members.length > 1);
}
