/** Repositories of backups that the registry knows by name, with what opens them. */
import type { VolumePolicy } from '@holdfast/protocol';
import {
  LOCK_DAYS_MAX,
  ONLY_S3_LOCKS,
  POLICY_TEXT_MAX,
  type RepositoryRecord,
  type RepositorySecrets,
} from '@holdfast/protocol';
import { runsAnew, runsOf } from './backup-jobs.ts';
import { checkTime } from './backups.ts';
import { type ChangeOf, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import { checkHostName, checkRepositoryName } from './names.ts';
import type { RegistryRecords, StoredVolume } from './records.ts';
import { changed, done, refuse, unchanged } from './results.ts';

/** Characters of a place, a region, a password, a credential; of an authority's certificates. */
const TEXT_MAX = 1_024;
const CREDENTIAL_MAX = 8_192;
const CA_MAX = 32_768;
const CREDENTIALS_MAX = 16;
/** Volumes that a refusal names. */
const USERS_SHOWN = 8;
/** Removed repositories that are remembered. The cluster's record is written with each command, so they are few. */
const REMOVED_MAX = 16;
/** As --read-data-subset of the command. */
const VERIFY_PARTS_MAX = 9_999;
/** Variables that the tools of stores know; nothing else is handed to a store. */
const CREDENTIAL_NAME = /^(?:AWS|AZURE)_[A-Z0-9_]{1,60}$/;

/** See the change's own description; likewise below. `time` is the command's, ISO 8601. */
export function putRepository(
  records: RegistryRecords,
  { repository, secrets, replace }: ChangeOf<'put-repository'>,
  time: string,
): RegistryResult {
  const wrong = checkRepository(repository) ?? checkSecrets(secrets);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const { name } = repository;
  const present = records.repositories.get(name);
  if (present !== undefined && !replace)
    return refuse(
      'EEXIST',
      `there is a repository '${name}' already; choose another name, or replace it`,
    );
  const { repositoriesMax } = REGISTRY_LIMITS;
  if (present === undefined && records.repositories.size >= repositoriesMax)
    return refuse('CONFLICT', `a cluster knows at most ${repositoriesMax} repositories by name`);
  const { pruneSchedule, verifySchedule, pruneRuns, verifyRuns } = present?.repository ?? {};
  const { id, place, lastVerification } = present?.repository ?? {};
  // New credentials mend no damage.
  const isSame = id === repository.id && place === repository.place;
  const record: RepositoryRecord = {
    ...repository,
    verifyParts: present?.repository.verifyParts ?? 0,
    ...(pruneSchedule !== undefined && { pruneSchedule }),
    ...(verifySchedule !== undefined && { verifySchedule }),
    ...(pruneRuns !== undefined && { pruneRuns }),
    ...(verifyRuns !== undefined && { verifyRuns }),
    ...(isSame && lastVerification !== undefined && { lastVerification }),
    ...(repository.lockDays !== undefined &&
      renewalOf(isSame ? present?.repository : undefined, time)),
    credentialNames: Object.keys(secrets.credentials).sort(),
    createdAt: present?.repository.createdAt ?? time,
  };
  records.putRepository({ repository: record, secrets });
  return done({ repository: record });
}

/** The first renewal is due at once, so that the status soon knows until when the backups are safe. */
function renewalOf(
  before: RepositoryRecord | undefined,
  time: string,
): Pick<RepositoryRecord, 'renewRuns'> {
  return { renewRuns: { ...runsAnew(before?.renewRuns, time), askedAt: time } };
}

export function noteLock(
  records: RegistryRecords,
  { name, place, lockedUntil }: ChangeOf<'note-lock'>,
): RegistryResult {
  const wrong = checkTime(lockedUntil);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const access = records.repositories.get(name);
  if (access?.repository.lockDays === undefined || access.repository.place !== place)
    return unchanged();
  records.putRepository({ ...access, repository: { ...access.repository, lockedUntil } });
  return changed();
}

export function removeRepository(
  records: RegistryRecords,
  { name, isNoted }: ChangeOf<'remove-repository'>,
  time: string,
): RegistryResult {
  const id = records.repositories.get(name)?.repository.id;
  if (id === undefined) return refuse('NOT_FOUND', `the cluster knows no repository '${name}'`);
  const usual = records.present.defaultSchedules?.find(
    ({ policy }) => policy.backupRepository === name,
  );
  if (usual !== undefined)
    return refuse(
      'EBUSY',
      `the volumes '${usual.pattern}' are backed up into repository '${name}' by default; see 'holdfast backup schedule rm'`,
    );
  const users = [...records.volumes.values()].filter(
    ({ record }) => record.policy.backupRepository === name,
  );
  if (users.length > 0) {
    const ofTrash = users.some(({ record }) => record.state === 'trashed')
      ? "; one in the trash needs 'holdfast trash restore NAME' first, or 'holdfast trash empty NAME' to delete it for good"
      : '';
    return refuse(
      'EBUSY',
      `volumes are backed up into repository '${name}' by schedule: ${namesOf(users)}; see 'holdfast backup schedule rm'${ofTrash}`,
    );
  }
  // The process that fills a volume has what opens it. One that takes over has to ask.
  const filled = [...records.volumes.values()].filter(
    ({ record: { restore, state }, removal }) =>
      restore?.state === 'restoring' &&
      restore.source.repository === name &&
      state !== 'trashed' &&
      removal === undefined,
  );
  if (filled.length > 0)
    return refuse(
      'EBUSY',
      `volumes are being restored from repository '${name}': ${namesOf(filled)}; wait for that, or remove them`,
    );
  records.deleteRepository(name);
  if (
    isNoted === true &&
    records.repositories.values().every(({ repository }) => repository.id !== id)
  ) {
    const others = (records.present.removedRepositories ?? []).filter((one) => one.id !== id);
    records.setCluster({
      removedRepositories: [...others, { id, removedAt: time }].slice(-REMOVED_MAX),
    });
  }
  return changed();
}

/** Names the first few volumes, for a refusal. */
export function namesOf(volumes: readonly StoredVolume[]): string {
  const shown = volumes
    .slice(0, USERS_SHOWN)
    .map(({ record: { name, state } }) => (state === 'trashed' ? `${name} in the trash` : name));
  const more = volumes.length > USERS_SHOWN ? ` and ${volumes.length - USERS_SHOWN} more` : '';
  return `${shown.join(', ')}${more}`;
}

export function setUpkeep(
  records: RegistryRecords,
  { name, upkeep }: ChangeOf<'set-upkeep'>,
  time: string,
): RegistryResult {
  const access = records.repositories.get(name);
  if (access === undefined) return refuse('NOT_FOUND', `the cluster knows no repository '${name}'`);
  const {
    pruneSchedule: prune,
    verifySchedule: verify,
    pruneRuns,
    verifyRuns,
    ...rest
  } = access.repository;
  const next = {
    prune: (upkeep.pruneSchedule ?? prune) || undefined,
    verify: (upkeep.verifySchedule ?? verify) || undefined,
  };
  const verifyParts = upkeep.verifyParts ?? rest.verifyParts;
  const texts = [next.prune, next.verify].every((text = '') => text.length <= POLICY_TEXT_MAX);
  if (!texts) return refuse('BAD_REQUEST', `a schedule has at most ${POLICY_TEXT_MAX} characters`);
  if (!(Number.isSafeInteger(verifyParts) && verifyParts >= 0 && verifyParts <= VERIFY_PARTS_MAX))
    return refuse('BAD_REQUEST', `a verification reads one of 0 to ${VERIFY_PARTS_MAX} parts`);
  const pruned = runsOf(next.prune, { schedule: prune, runs: pruneRuns }, time);
  const verified = runsOf(next.verify, { schedule: verify, runs: verifyRuns }, time);
  const record: RepositoryRecord = {
    ...rest,
    verifyParts,
    ...(next.prune !== undefined && { pruneSchedule: next.prune }),
    ...(next.verify !== undefined && { verifySchedule: next.verify }),
    ...(pruned !== undefined && { pruneRuns: pruned }),
    ...(verified !== undefined && { verifyRuns: verified }),
  };
  records.putRepository({ ...access, repository: record });
  return done({ repository: record });
}

function checkRepository(repository: ChangeOf<'put-repository'>['repository']): string | undefined {
  const { name, place, id, hosts } = repository;
  const { sendBytesPerSecond = 1, fetchBytesPerSecond = 1 } = repository;
  const rates = [sendBytesPerSecond, fetchBytesPerSecond];
  if (place.length === 0 || place.length > TEXT_MAX)
    return `the place of a repository has 1 to ${TEXT_MAX} characters`;
  if (!place.startsWith('/') && !/^[a-z0-9]+:/.test(place))
    return 'the place of a repository is an absolute directory, or has a scheme such as s3:';
  if (!/^[0-9a-f]{64}$/.test(id)) return 'the id of a repository has 64 hexadecimal digits';
  const wrong = checkStoreOptions(repository) ?? checkLock(repository);
  if (wrong !== undefined) return wrong;
  if (hosts.length > REGISTRY_LIMITS.peersMax)
    return `at most ${REGISTRY_LIMITS.peersMax} hosts work with one repository`;
  if (!rates.every((rate) => Number.isSafeInteger(rate) && rate > 0))
    return 'a limit of bandwidth is a whole number of bytes a second, 1 or more';
  return checkRepositoryName(name) ?? hosts.map(checkHostName).find((text) => text !== undefined);
}

function checkLock({
  place,
  lockDays,
}: Pick<RepositoryRecord, 'place' | 'lockDays'>): string | undefined {
  if (lockDays === undefined) return undefined;
  if (!place.startsWith('s3:')) return ONLY_S3_LOCKS;
  const isInRange = Number.isInteger(lockDays) && lockDays >= 1 && lockDays <= LOCK_DAYS_MAX;
  return isInRange ? undefined : `a repository is locked for 1 to ${LOCK_DAYS_MAX} days`;
}

/** What is wrong with the options of a store, if anything. */
export function checkStoreOptions({
  region = '',
  endpoint = '',
  ca = '',
}: Pick<RepositoryRecord, 'region' | 'endpoint' | 'ca'>): string | undefined {
  if (endpoint.length > TEXT_MAX) return `an endpoint has at most ${TEXT_MAX} characters`;
  if (region.length > TEXT_MAX) return `a region has at most ${TEXT_MAX} characters`;
  if (ca.length > CA_MAX)
    return `the certificates of an authority have at most ${CA_MAX} characters`;
  return undefined;
}

/** Says nothing of what they are. */
function checkSecrets({ password, credentials }: RepositorySecrets): string | undefined {
  if (password.length === 0 || password.length > TEXT_MAX)
    return `the password of a repository has 1 to ${TEXT_MAX} characters`;
  return checkCredentials(credentials);
}

/** What is wrong with the credentials of a store, if anything. It does not show them. */
export function checkCredentials(
  credentials: RepositorySecrets['credentials'],
): string | undefined {
  const all = Object.entries(credentials);
  if (all.length > CREDENTIALS_MAX)
    return `a store is kept with at most ${CREDENTIALS_MAX} credentials`;
  if (!all.every(([name]) => CREDENTIAL_NAME.test(name)))
    return 'credentials are variables that the tools of stores know: AWS_… or AZURE_…';
  if (all.every(([, value]) => value.length > 0 && value.length <= CREDENTIAL_MAX))
    return undefined;
  return `a credential has 1 to ${CREDENTIAL_MAX} characters`;
}

/** Backups by schedule go where the cluster can open. */
export function unknownRepository(
  records: RegistryRecords,
  { backupRepository: name }: VolumePolicy,
): RegistryResult | undefined {
  if (name === undefined || records.repositories.has(name)) return undefined;
  return refuse(
    'NOT_FOUND',
    `the cluster knows no repository '${name}'; see 'holdfast backup repo ls' and 'repo add'`,
  );
}
