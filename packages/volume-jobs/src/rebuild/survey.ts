/** Finds out what a repository can bring back of a lost cluster. It changes nothing. */
import { isDeepStrictEqual } from 'node:util';
import {
  type BackupSnapshot,
  listSnapshots,
  type PastRepository,
  type Repository,
  SnapshotContent,
} from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import { codeOf, describeFailure, HoldfastError } from '@holdfast/protocol';
import { lockDaysOf } from '../backup/lock-days.ts';
import { openAt, type RepositoryPlace, storeOf } from '../backup/repository-place.ts';
import { decodeRecord, RECORD_BYTES_MAX, RECORD_PATH } from '../volume-record.ts';
import { askForSecrets } from './lacking-secrets.ts';
import { backupsSince, type LaterBackup, lostVolumes } from './lost-volumes.ts';
import { planVolumes, type VolumesPlan } from './plan.ts';
import { withSecretsOf } from './saved-secrets.ts';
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
  /** It was opened as it was then, and so are the others. Milliseconds since the epoch. */
  readonly asOfMs?: number | undefined;
}

/** What a rebuild will do. */
export interface RebuildPlan extends DatedSettings, VolumesPlan {
  /** Why, by the name of each repository that cannot be opened. */
  readonly unreachable: ReadonlyMap<string, string>;
  /** The secrets that neither the repositories nor this cluster have, each with the command that gives it. */
  readonly lacking: readonly string[];
  /** By name, those that were read as of a time. They must be reverted before the rebuild. */
  readonly past: ReadonlyMap<string, PastRepository>;
}

/**
 * `cluster`: the beginning of the lost cluster's id, if several have used the repository. `isNewest`: each volume gets its newest
 * backup, even if its application then comes from several instants. Throws NOT_FOUND, BAD_REQUEST with the
 * choices, CONFLICT if this cluster has another repository under one of the names, and outages.
 */
export async function surveyRebuild(
  client: ClusterClient,
  given: GivenRepository,
  {
    cluster = '',
    isNewest = false,
    warn,
  }: { cluster?: string | undefined; isNewest?: boolean | undefined; warn: (text: string) => void },
): Promise<RebuildPlan> {
  const others = (await loadSettings(given.repository, warn)).filter(
    ({ settings }) => settings.clusterId !== client.cluster.map.clusterId,
  );
  // Each repository has the settings as they were at its own last backup, and newer ones may name further repositories.
  // Each also has secrets that may open further ones.
  for (let dated = chosen(others, cluster); ;) {
    const { savedAt } = dated;
    const saved = await withSecretsAtHand(client, dated.settings, given);
    const settings = { ...saved, repositories: await asReachedNow(client, saved, given) };
    const { backups, opened, unreachable, allSettings, past } = await readRepositories(
      settings,
      given,
      warn,
    );
    const best = bestOf(dated, allSettings);
    if (
      best.savedAt === savedAt &&
      isDeepStrictEqual(best.settings.repositories, dated.settings.repositories)
    ) {
      const { bucket, webhook, withheld } = await withSecretsAtHand(client, best.settings, given);
      const named = [...settings.repositories, ...(withheld?.repositories ?? [])];
      const later = await readLater(opened, { ...settings, savedAt }, warn);
      const lost = {
        ...settings,
        bucket,
        webhook,
        withheld,
        volumes: lostVolumes({ ...settings, repositories: named }, later),
      };
      const plan = planVolumes(lost, backups, await client.volumes.list(), { isNewest });
      return {
        savedAt,
        settings: lost,
        ...plan,
        unreachable,
        past,
        lacking: withheld ? askForSecrets(withheld) : [],
      };
    }
    dated = best;
  }
}

/** The newest settings of the same cluster, with the secrets that the others have. */
function bestOf(known: DatedSettings, found: readonly DatedSettings[]): DatedSettings {
  const [newest = known, ...older] = [known, ...found]
    .filter(({ settings }) => settings.clusterId === known.settings.clusterId)
    .sort((one, other) => other.savedAt.localeCompare(one.savedAt));
  const settings = older.reduce((all, one) => withSecretsOf(all, one.settings), newest.settings);
  return { savedAt: newest.savedAt, settings };
}

/** Nothing counts as withheld that this cluster has by now, or that the operator has given. {@link asReachedNow} puts in those secrets. */
async function withSecretsAtHand(
  client: ClusterClient,
  settings: SavedSettings,
  given: GivenRepository,
): Promise<SavedSettings> {
  if (settings.withheld === undefined) return settings;
  const present = await client.call('registry.settings', {});
  const { repositories, bucket, webhook } = settings.withheld;
  const atHand = repositories.filter(
    ({ id, name }) =>
      id === given.repository.config.id ||
      present.repositories.some(({ repository }) => repository.name === name),
  );
  const withheld = {
    repositories,
    bucket: present.bucket === undefined ? bucket : undefined,
    webhook: present.webhook === undefined ? webhook : undefined,
  };
  return withSecretsOf(
    { ...settings, withheld },
    { repositories: atHand.map((one) => ({ ...one, password: '', credentials: {} })) },
  );
}

/** Its settings and backups may be forged, with any time in them. */
const NO_PAST =
  'it has no Object Lock, so an intruder may have changed it; if you trust it, run the command once more without --as-of';

async function readRepositories(
  { repositories }: SavedSettings,
  given: GivenRepository,
  warn: (text: string) => void,
) {
  const backups = new Map<string, readonly BackupSnapshot[]>();
  const opened: OpenedBackup[] = [];
  const unreachable = new Map<string, string>();
  const allSettings: DatedSettings[] = [];
  const past = new Map<string, PastRepository>();
  const { asOfMs } = given;
  for (const one of repositories) {
    try {
      const isGiven = one.id === given.repository.config.id;
      if (!isGiven && asOfMs !== undefined && one.lockDays === undefined)
        throw new HoldfastError('ENOTSUP', NO_PAST);
      const repository = isGiven ? given.repository : await openAt(one, { warn, asOfMs });
      if (asOfMs !== undefined)
        past.set(one.name, { repository, store: storeOf(one, warn), atMs: asOfMs });
      if (!isGiven) allSettings.push(...(await loadSettings(repository, warn)));
      const listed = await listSnapshots(repository, undefined, (_, text) => warn(text));
      backups.set(one.name, listed);
      for (const backup of listed) opened.push({ ...backup, repository });
    } catch (error) {
      unreachable.set(one.name, describeFailure(error));
    }
  }
  return { backups, opened, unreachable, allSettings, past };
}

type OpenedBackup = BackupSnapshot & { readonly repository: Repository };

/** Reads the options in the backups that are later than the settings. */
async function readLater(
  backups: readonly OpenedBackup[],
  lost: Parameters<typeof backupsSince>[1],
  warn: (text: string) => void,
): Promise<LaterBackup[]> {
  const later: LaterBackup[] = [];
  const newest = [...backupsSince(backups, lost)];
  for (const [repository, some] of Map.groupBy(newest, ([, backup]) => backup.repository)) {
    let content: SnapshotContent | undefined;
    for (const [number, backup] of some) {
      try {
        content = content?.of(backup) ?? (await SnapshotContent.open(repository, backup));
        const bytes = await content.file(`/${RECORD_PATH}`, RECORD_BYTES_MAX);
        later.push({ number, backup, policy: bytes && decodeRecord(bytes).policy });
      } catch (error) {
        if (codeOf(error) !== 'CORRUPT') throw error;
        warn(
          `the options in backup ${backup.id.slice(0, 8)} cannot be read: ${describeFailure(error)}`,
        );
        later.push({ number, backup, policy: undefined });
      }
    }
  }
  return later;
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
  const { lockDays: _days, ...unlocked } = saved;
  const { region: _region, ca: _ca, pathStyle: _style, endpoint: _endpoint, ...own } = unlocked;
  // The repository itself knows best: the settings may be older than its lock, and a copy of it may lie in a directory.
  const lockDays = lockDaysOf(repository, at.place);
  const isSamePlace = saved.place === at.place;
  const { credentials = {}, ...way } = at;
  const hasCredentials = Object.keys(credentials).length > 0;
  return {
    ...(isSamePlace ? unlocked : own),
    ...(lockDays > 0 && { lockDays }),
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
