/**
 * A cluster's settings in a repository, with the secrets that saved-secrets.ts allows there. They lie sealed under its key in the folder `holdfast`, which restic passes
 * over. So they need no lock and no rule of what to keep, and nobody gets them by restoring a volume.
 */
import type { Repository } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import {
  codeOf,
  HoldfastError,
  newerFormat,
  type RepositoryAccess,
  SCHEDULE_KINDS,
} from '@holdfast/protocol';
import { z } from 'zod';
import { continuedBackup } from '../backup/lineage.ts';
import { notedClaim } from './claims.ts';
import { fitFor, holdsAll, SECRET_SETTINGS } from './saved-secrets.ts';

const FOLDER = 'holdfast';
/** Version 1 has all secrets of its cluster. Version 2, since feature level 4, may withhold some. */
const VERSION = 2;

const text = z.string().exactOptional();
const POLICY = z.record(z.string(), z.union([z.string(), z.number()]));
const ORIGIN = z.object({ pattern: text, isOptedOut: z.literal(true).exactOptional() });

const SETTINGS = z.object({
  clusterId: z.string(),
  volumes: z.array(
    z.object({
      name: z.string(),
      number: z.number(),
      policy: POLICY,
      scheduleOrigins: z.partialRecord(z.enum(SCHEDULE_KINDS), ORIGIN),
      /** The id of the backup that it was restored from. */
      continues: z.string().optional(),
      /** Of Kubernetes: NAMESPACE/NAME. */
      claim: z.string().optional(),
      /** The place of its last backup, if that is no repository with a name. */
      otherPlace: z.string().optional(),
      /** The name of the repository that has its last backup. */
      lastRepository: z.string().optional(),
    }),
  ),
  defaultSchedules: z.array(
    z.object({ kind: z.enum(SCHEDULE_KINDS), pattern: z.string(), policy: POLICY }),
  ),
  ...SECRET_SETTINGS.shape,
});
const DOCUMENT = z.object({ savedAt: z.iso.datetime(), settings: SETTINGS });

/** All that a new cluster needs beside the backups. */
export type SavedSettings = z.output<typeof SETTINGS>;
/** With the time at which they were first saved like this, ISO 8601. */
export type DatedSettings = z.output<typeof DOCUMENT>;

/**
 * Saves the cluster's present settings unless the repository has them, and removes its older ones. From those of other clusters,
 * such as the one that this was rebuilt from, it takes out this cluster's secrets. With `onlyIfThere` it begins no settings in a
 * repository that has none of this cluster, unless that is to hold all secrets. Resolves to false if the store would not delete
 * a file with secrets that do not belong there. Throws outages, and the store's errors.
 */
export async function saveSettings(
  client: ClusterClient,
  repository: Repository,
  signal: AbortSignal,
  { onlyIfThere = false } = {},
): Promise<boolean> {
  // In this order: of two workers, the one with the later time has the later settings, and neither deletes what it has not seen.
  const all = await loadAll(repository, signal);
  const nowMs = Date.now();
  const present = await presentSettings(client, signal);
  const { id } = repository.config;
  const version = client.cluster.level >= 4 ? VERSION : 1;
  const fit = (settings: SavedSettings): SavedSettings =>
    version === 1 ? settings : SETTINGS.parse(fitFor(id, settings, present));
  const byCluster = Map.groupBy(all, (one) => one.settings.clusterId);
  if (!onlyIfThere || holdsAll(id, present)) byCluster.getOrInsert(present.clusterId, []);
  let isClean = true;
  for (const [clusterId, saved] of byCluster) {
    const [isOwn, newest] = [clusterId === present.clusterId, saved.at(-1)];
    const leaking = saved.filter((one) => !isSame(fit(one.settings), one.settings));
    if (!isOwn && leaking.length === 0) continue;
    const settings = fit(isOwn || newest === undefined ? present : newest.settings);
    const isKept = isSame(newest?.settings, settings);
    // A clock that lags must not make these seem older than those that they replace.
    const savedAt = new Date(
      Math.max(isOwn ? nowMs : 0, newest ? Date.parse(newest.savedAt) + 1 : 0),
    );
    if (!isKept) await repository.save(FOLDER, { version, savedAt, settings }, signal);
    // A store may forbid deleting. Only the newest are ever read.
    for (const one of isKept ? leaking : saved)
      await repository.store.delete(`${FOLDER}/${one.id}`, signal).catch(() => {
        isClean &&= !leaking.includes(one);
      });
  }
  return isClean;
}

/** Both must have come through the schema, which orders their fields. */
function isSame(one: SavedSettings | undefined, other: SavedSettings): boolean {
  return JSON.stringify(one) === JSON.stringify(other);
}

async function presentSettings(client: ClusterClient, signal: AbortSignal): Promise<SavedSettings> {
  const { repositories, ...others } = await client.call('registry.settings', {}, signal);
  const volumes = await client.volumes.list(signal);
  const places = new Map<string | undefined, string>(
    repositories.map(({ repository }) => [repository.place, repository.name]),
  );
  // The schema drops all that changes with each run.
  return SETTINGS.parse({
    ...others,
    clusterId: client.cluster.map.clusterId,
    volumes: volumes.map((one) => ({
      scheduleOrigins: {},
      ...one,
      continues: continuedBackup(one),
      claim: notedClaim(one),
      otherPlace: places.has(one.lastBackup?.repository) ? undefined : one.lastBackup?.repository,
      lastRepository: places.get(one.lastBackup?.repository),
    })),
    repositories: repositories.map(savedRepository),
  });
}

/** A repository in the form of the settings. */
export function savedRepository({
  repository,
  secrets,
}: RepositoryAccess): SavedSettings['repositories'][number] {
  return SETTINGS.shape.repositories.element.parse({ ...repository, ...secrets });
}

/** The newest settings of each cluster that backs up into a repository, oldest first. Throws NEWER_FORMAT, and the store's errors. */
export async function loadSettings(
  repository: Repository,
  onDamaged: (problem: string) => void,
): Promise<DatedSettings[]> {
  const all = await loadAll(repository, undefined, (error) => {
    if (codeOf(error) === 'NEWER_FORMAT') throw error;
    onDamaged(error.message);
  });
  return [...new Map(all.map((one) => [one.settings.clusterId, one])).values()];
}

/** Oldest first. */
async function loadAll(
  repository: Repository,
  signal: AbortSignal | undefined,
  onUnreadable: (error: HoldfastError) => void = () => {},
): Promise<(DatedSettings & { readonly id: string })[]> {
  const all = [];
  for (const id of await repository.ids(FOLDER, signal)) {
    try {
      all.push({ ...decode(await repository.load(FOLDER, id, signal), `${FOLDER}/${id}`), id });
    } catch (error) {
      const code = codeOf(error);
      if (code === 'CORRUPT' || code === 'NEWER_FORMAT') onUnreadable(error as HoldfastError);
      // Another worker has replaced it.
      else if (code !== 'NOT_FOUND') throw error;
    }
  }
  return all.sort((one, other) => one.savedAt.localeCompare(other.savedAt));
}

function decode(document: unknown, name: string): DatedSettings {
  const version = z.object({ version: z.number() }).safeParse(document).data?.version;
  if (version !== undefined && version > VERSION) throw newerFormat(name);
  const { data } = DOCUMENT.safeParse(document);
  if (data !== undefined) return data;
  throw new HoldfastError('CORRUPT', `${name} does not hold the settings of a cluster`);
}
