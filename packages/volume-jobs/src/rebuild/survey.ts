/** Finds out what a repository can bring back of a lost cluster. It changes nothing. */
import { type BackupSnapshot, listSnapshots, type Repository } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { describeFailure, HoldfastError } from '@holdfast/protocol';
import { openAt, type RepositoryPlace } from '../backup/repository-place.ts';
import { type PlannedVolume, planVolumes } from './plan.ts';
import {
  type DatedSettings,
  loadSettings,
  type SavedSettings,
  savedRepository,
} from './saved-settings.ts';

/** The repository that an operator has named, as it is reached now. */
export interface GivenRepository {
  readonly repository: Repository;
  readonly at: Omit<RepositoryPlace, 'flaw' | 'earlier' | 'isPasswordKept'>;
}

/** What a rebuild will do. */
export interface RebuildPlan extends DatedSettings {
  readonly volumes: readonly PlannedVolume[];
  /** Why, by the name of each repository that cannot be opened. */
  readonly unreachable: ReadonlyMap<string, string>;
}

/**
 * `cluster`: the beginning of the lost cluster's id, if several have used the repository. Throws NOT_FOUND, BAD_REQUEST with the
 * choices, CONFLICT if this cluster has another repository under one of the names, and outages.
 */
export async function surveyRebuild(
  client: ClusterClient,
  given: GivenRepository,
  { cluster = '', warn }: { cluster?: string | undefined; warn: (text: string) => void },
): Promise<RebuildPlan> {
  const others = (await loadSettings(given.repository, warn)).filter(
    ({ settings }) => settings.clusterId !== client.cluster.map.clusterId,
  );
  // Each repository has the settings as they were at its own last backup, and newer ones may name further repositories.
  for (let dated = chosen(others, cluster); ;) {
    const { savedAt, settings: saved } = dated;
    const settings = { ...saved, repositories: await asReachedNow(client, saved, given) };
    const { backups, unreachable, allSettings } = await readRepositories(settings, given, warn);
    const newer = allSettings.find(
      (one) => one.settings.clusterId === saved.clusterId && one.savedAt > savedAt,
    );
    if (newer === undefined) {
      const volumes = planVolumes({ ...settings, savedAt }, backups, await client.volumes.list());
      return { savedAt, settings, volumes, unreachable };
    }
    dated = newer;
  }
}

async function readRepositories(
  { repositories }: SavedSettings,
  given: GivenRepository,
  warn: (text: string) => void,
) {
  const backups = new Map<string, readonly BackupSnapshot[]>();
  const unreachable = new Map<string, string>();
  const allSettings: DatedSettings[] = [];
  for (const one of repositories) {
    try {
      const isGiven = one.id === given.repository.config.id;
      const repository = isGiven ? given.repository : await openAt(one, { warn });
      if (!isGiven) allSettings.push(...(await loadSettings(repository, warn)));
      backups.set(one.name, await listSnapshots(repository, undefined, (_, text) => warn(text)));
    } catch (error) {
      unreachable.set(one.name, describeFailure(error));
    }
  }
  return { backups, unreachable, allSettings };
}

function chosen(all: readonly DatedSettings[], cluster: string): DatedSettings {
  if (all.length === 0)
    throw new HoldfastError(
      'NOT_FOUND',
      "the repository has no settings of another cluster, which scheduled backups save; restore its volumes one by one, with 'holdfast volume create NAME --from-backup'",
    );
  const [only, ...more] = all.filter(({ settings }) => settings.clusterId.startsWith(cluster));
  if (only !== undefined && more.length === 0) return only;
  const choices = all.map(
    ({ savedAt, settings: { clusterId, volumes } }) =>
      `${clusterId.slice(0, 8)} (${volumes.length} volumes, settings of ${savedAt})`,
  );
  throw new HoldfastError(
    'BAD_REQUEST',
    `say with --cluster which cluster is to come back: ${choices.join(' or ')}`,
  );
}

type SavedRepository = SavedSettings['repositories'][number];

/** The repository may have been moved or copied since, and its password or credentials changed. */
function asGiven(saved: SavedRepository, { repository, at }: GivenRepository): SavedRepository {
  if (saved.id !== repository.config.id) return saved;
  const { region: _region, ca: _ca, pathStyle: _style, endpoint: _endpoint, ...own } = saved;
  const isSamePlace = saved.place === at.place;
  const { credentials = {}, ...way } = at;
  const hasCredentials = Object.keys(credentials).length > 0;
  return {
    ...(isSamePlace ? saved : own),
    ...way,
    ...((hasCredentials || !isSamePlace) && { credentials }),
  };
}

/** One that this cluster knows already is reached in this cluster's way, so that each that has moved needs naming only once. */
async function asReachedNow(
  client: ClusterClient,
  { repositories }: SavedSettings,
  given: GivenRepository,
): Promise<SavedRepository[]> {
  const reached = async (saved: SavedRepository): Promise<SavedRepository> => {
    const known = await client.repositories.access(saved.name);
    if (known === undefined) return asGiven(saved, given);
    const { name, id, place } = known.repository;
    if (id !== saved.id)
      throw new HoldfastError(
        'CONFLICT',
        `this cluster knows another repository as '${name}' (${place}); remove it with 'holdfast backup repo rm ${name}'`,
      );
    const { pruneSchedule, verifySchedule, verifyParts } = saved;
    const upkeep = {
      verifyParts,
      ...(pruneSchedule && { pruneSchedule }),
      ...(verifySchedule && { verifySchedule }),
    };
    return asGiven({ ...savedRepository(known), ...upkeep }, given);
  };
  return Promise.all(repositories.map(reached));
}
