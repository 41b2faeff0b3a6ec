/** Finds what the absent chunks of a volume take with them, and the snapshots that lead back. */
import {
  type ChunkId,
  CloneFamilies,
  groupMatesOf,
  LIMITS,
  OUTAGE_SNAPSHOTS,
  type VolumeRecord,
} from '@holdfast/protocol';
import { showsAny } from '../fsck/damaged-files.ts';
import { type QueryVersion, unlessGone } from '../fsck/paths.ts';

/** Absent data beyond its amount. */
export interface AbsentReach {
  /** The volume's files are whole. That is looked into only for a volume with an outage's snapshot, or with clones. */
  readonly isOnlyInSnapshots?: true;
  /** Clones whose files have some of it. */
  readonly clones?: readonly string[];
  /** VOLUME@SNAPSHOT of the last state that had two copies, if one host has written alone; then those of the rest of its group. */
  readonly wayBack?: readonly string[];
}

type QueryOf = (volume: VolumeRecord) => QueryVersion;

/** `all`: the volumes of the cluster. Throws outages. */
export async function reachOf(
  volume: VolumeRecord,
  absent: ReadonlySet<ChunkId>,
  { all, queryOf }: { readonly all: readonly VolumeRecord[]; readonly queryOf: QueryOf },
): Promise<AbsentReach> {
  const isDamaged = (one: VolumeRecord): Promise<boolean> =>
    unlessGone(showsAny(queryOf(one), queryOf(volume), absent)).then(Boolean);
  const clones: string[] = [];
  for (const clone of new CloneFamilies(all).descendantsOf(volume.number).filter(isReady))
    if (await isDamaged(clone)) clones.push(clone.name);
  const reach = clones.length > 0 ? { clones } : {};
  if (!isReady(volume)) return reach;
  const snapshot = await outageSnapshotOf(queryOf(volume));
  if (snapshot === undefined && clones.length === 0) return reach;
  if (!(await isDamaged(volume))) return { ...reach, isOnlyInSnapshots: true };
  if (snapshot === undefined) return reach;
  const wayBack = [`${volume.name}@${snapshot}`];
  // A volume without that snapshot has not changed in the outage.
  for (const mate of groupMatesOf(volume, all.filter(isReady)))
    if ((await outageSnapshotOf(queryOf(mate))) === snapshot)
      wayBack.push(`${mate.name}@${snapshot}`);
  return { ...reach, wayBack };
}

function isReady({ state }: VolumeRecord): boolean {
  return state === 'ready';
}

/** The oldest: it is still there because data has been absent since its outage, which later ones lack too. */
async function outageSnapshotOf(query: QueryVersion): Promise<string | undefined> {
  for (let after = 0; ;) {
    const page = await unlessGone(query({ view: 'snapshots', after, count: LIMITS.snapshotsMax }));
    const found = page?.snapshots.find(({ name }) => name.startsWith(OUTAGE_SNAPSHOTS));
    const last = page?.snapshots.at(-1);
    if (found !== undefined || last === undefined || page?.end === true) return found?.name;
    after = last.generation;
  }
}
