/** Works out what each volume would lose with all hosts of the cluster. No I/O. */

import type { ShownFire } from '@holdfast/api/shapes/forecast';
import type { MirrorStatus } from '@holdfast/api/shapes/mirror';
import { directoryOf } from '@holdfast/durable/inside-cluster';
import {
  countText,
  type GroupVolume,
  groupsAmong,
  type RepositoryRecord,
  type VolumeRecord,
} from '@holdfast/protocol';
import { backupPeriodOf } from '@holdfast/schedule';

type FireLoss = ShownFire['volumes'][number];
type RecoveryPoint = NonNullable<FireLoss['recoveryPoint']>;

/** What is needed of a volume. */
export type ExposedVolume = Pick<
  VolumeRecord,
  | 'name'
  | 'createdAt'
  | 'policy'
  | 'backupRuns'
  | 'lastBackup'
  | 'otherBackups'
  | 'lastVerification'
  | 'scheduleOrigins'
  | 'restore'
  | 'restoredBackup'
  | 'groupFailures'
> & { readonly usedBytes?: number };

/** What a look at the place of a repository has shown. */
export interface PlaceLook {
  /** Says what became of the backups that were not found. `inside`: the cluster itself stores the place. */
  readonly state: 'listed' | 'unchecked' | 'inside';
  /** Ids of backups. */
  readonly found: readonly string[];
}

type KnownPlace = Pick<RepositoryRecord, 'name' | 'place' | 'verifyRuns' | 'lastVerification'>;

/** What lies outside the cluster. */
export interface Outside {
  readonly repositories: readonly KnownPlace[];
  readonly mirrors: readonly Pick<
    MirrorStatus,
    'name' | 'role' | 'volumes' | 'problem' | 'isBehind'
  >[];
  /** See {@link groupInstants}. */
  readonly instants?: ReadonlyMap<string, string>;
  /** By place. */
  readonly looks: ReadonlyMap<string, { state: PlaceLook['state']; found: ReadonlySet<string> }>;
}

/** A copy that may bring a volume back. */
interface Copy extends Omit<RecoveryPoint, 'doubt'> {
  /** Why it may be of no use. A copy that has none of these is taken before any newer one. */
  readonly flaws: readonly string[];
  /** Why the loss may be larger next time, or in another kind of disaster. */
  readonly cautions: readonly string[];
}

/** How a volume comes back. */
export interface WayBack {
  readonly copy: Copy | undefined;
  /** Why newer backups do not count. */
  readonly missing: readonly string[];
}

/** `now`: ISO 8601. */
export function wayBack(volume: ExposedVolume, outside: Outside, now: string): WayBack {
  const backups = [volume.lastBackup ?? [], volume.otherBackups ?? []].flat();
  const sources = sourcesOf(volume, outside);
  const all = [...backups, ...sources].map((backup) => {
    const known = outside.repositories.find(({ place }) => place === backup.repository);
    const where = known?.name ?? backup.repository;
    return { backup, known, where, why: whyMissing(backup, outside) };
  });
  const copies = all
    .filter(({ why }) => why === undefined)
    .map(({ backup, known, where }): Copy => {
      const doubts = doubtsOf(backup, known, volume, outside);
      const [at = ''] = [backup.at, outside.instants?.get(volume.name) ?? backup.at].sort();
      return { at, kind: 'backup', where, ...doubts };
    });
  const [copy] = [...copies, ...mirrorCopies(volume, outside, now)].sort(
    (one, other) =>
      Number(one.flaws.length > 0) - Number(other.flaws.length > 0) ||
      Date.parse(other.at) - Date.parse(one.at),
  );
  const missing = all.flatMap(({ backup, where, why }) =>
    why !== undefined && backup.at > (copy?.at ?? '') ? `${where}: ${why}` : [],
  );
  const isSourceUnknown = copy === undefined && all.length === 0 && restoredIds(volume).length > 0;
  return { copy, missing: isSourceUnknown ? [UNKNOWN_SOURCE] : [...new Set(missing)] };
}

/**
 * A rebuild passes over backups of a part of a group. For the volumes of the scheduled groups that have such, by name: the time to
 * which they would go back at most, ISO 8601. That is the last run of their schedules, which took them all, or an earlier one.
 */
export function groupInstants(
  volumes: readonly (ExposedVolume & GroupVolume)[],
): Map<string, string> {
  const scheduled = volumes.filter(({ backupRuns, lastBackup }) => backupRuns && lastBackup);
  return new Map(
    groupsAmong(scheduled).flatMap(({ volumes: members }) => {
      const times = members.flatMap(({ lastBackup }) => lastBackup?.at ?? []);
      if (new Set(times).size < 2) return [];
      const lastRun = members
        .flatMap(({ backupRuns }) => backupRuns?.due ?? [])
        .sort()
        .slice(-1);
      const [at = ''] = [...times, ...lastRun].sort();
      return members.map(({ name }) => [name, at] as const);
    }),
  );
}

const UNKNOWN_SOURCE =
  "the backups that some volumes were restored from are in no repository that the cluster finds; 'holdfast backup repo add' tells it of one";

interface PlacedBackup {
  readonly id: string;
  readonly at: string;
  readonly repository: string;
}

/** Why a backup is no way back. Undefined if it was found, or nobody could look. */
export function whyMissing(
  { id, repository }: PlacedBackup,
  { looks }: Pick<Outside, 'looks'>,
): string | undefined {
  const look = looks.get(repository);
  if (look === undefined || look.found.has(id) || look.state === 'unchecked') return undefined;
  return look.state === 'inside'
    ? 'the repository is in a volume of the cluster, and would be lost with it'
    : 'the last backup is no longer there';
}

/** The ids of the backups that a volume was filled from. */
export function restoredIds({ restore, restoredBackup }: ExposedVolume): string[] {
  return [restoredBackup, restore?.backupId].filter((id) => id !== undefined);
}

/** A restored volume can be restored again, so it loses only what was written since it was made. */
function sourcesOf(volume: ExposedVolume, { looks, repositories }: Outside): PlacedBackup[] {
  const { restore, createdAt } = volume;
  return restoredIds(volume).flatMap((id) => {
    const ofRestore = id === restore?.backupId ? restore : undefined;
    const repository =
      looks.entries().find(([, { found }]) => found.has(id))?.[0] ??
      repositories.find(({ name }) => name === ofRestore?.source.repository)?.place;
    return repository === undefined ? [] : { id, repository, at: ofRestore?.since ?? createdAt };
  });
}

/** The texts do not say why a job fails, because viewers read them and that can name a file. */
function doubtsOf(
  { id, at, repository: place }: PlacedBackup,
  known: KnownPlace | undefined,
  { policy, backupRuns, lastBackup, lastVerification, groupFailures }: ExposedVolume,
  { looks }: Outside,
): Pick<Copy, 'flaws' | 'cautions'> {
  const own = lastBackup?.repository === place ? lastVerification : undefined;
  const problems = (known?.lastVerification ?? own)?.problems ?? 0;
  const isScheduled = known !== undefined && policy.backupRepository === known.name;
  const unchecked =
    known === undefined
      ? "the cluster cannot check whether the backups are still there; 'holdfast backup repo add' lets it"
      : `the repository does not answer; see 'holdfast backup repo check --repo ${known.name}'`;
  const flaws = [
    !looks.get(place)?.found.has(id) && unchecked,
    problems > 0 &&
      `the last verification of the repository found ${countText(problems, 'problem')}`,
    Boolean(known?.verifyRuns?.failures) &&
      "the verification of the repository fails; 'holdfast backup repo schedule' says why",
    directoryOf(place) !== undefined &&
      'the repository is a directory, which survives only if it is mounted from another site',
  ];
  const cautions = [
    Boolean(backupRuns?.failures) &&
      "backups into it fail; 'holdfast backup schedule show' says why",
    at <= (groupFailures?.backup?.failedAt ?? '') &&
      "it was not made at one instant with its group, so a rebuild may take an older one; 'holdfast status' says why",
  ];
  return {
    flaws: flaws.filter((text) => text !== false),
    cautions: isScheduled ? cautions.filter((text) => text !== false) : [],
  };
}

function mirrorCopies(
  { name, createdAt }: ExposedVolume,
  { mirrors }: Outside,
  now: string,
): Copy[] {
  return mirrors.flatMap(({ name: where, role, volumes, problem, isBehind }): Copy[] => {
    const syncedAt = volumes.find(({ volume }) => volume === name)?.syncedAt;
    if (syncedAt === undefined) return [];
    const trouble = problem === undefined ? 'is behind' : 'fails';
    const isTroubled = problem !== undefined || isBehind;
    const doubts = isTroubled ? [`the mirror ${trouble}; see 'holdfast mirror ls'`] : [];
    // A primary that is silent may be gone, and then this is the only copy.
    if (role === 'standby')
      return [{ at: now, kind: 'primary', where, flaws: doubts, cautions: [] }];
    // An older copy is that of another volume, which had this name.
    if (syncedAt < createdAt) return [];
    return [{ at: syncedAt, kind: 'standby', where, flaws: doubts, cautions: [] }];
  });
}

/** A volume with what was found out about it. */
export interface SurveyedVolume extends WayBack {
  readonly volume: ExposedVolume;
  /** It is known to be as its copy has it. */
  readonly isUnchanged: boolean;
}

const LEVELS = ['error', 'warning', 'ok', 'none'] as const;

/** The answer, the worst volumes first. `nowMs`: since the epoch. */
export function fireLosses(surveyed: readonly SurveyedVolume[], nowMs: number): ShownFire {
  const rank = ({ level }: FireLoss): number => LEVELS.indexOf(level);
  const volumes = surveyed
    .map((one) => lossOf(one, nowMs))
    .sort(
      (one, other) =>
        rank(one) - rank(other) ||
        (other.lostMs ?? 0) - (one.lostMs ?? 0) ||
        (other.usedBytes ?? 0) - (one.usedBytes ?? 0),
    );
  const level = LEVELS.find((one) => volumes.some((loss) => loss.level === one)) ?? 'none';
  const notes = volumes.flatMap(({ recoveryPoint: point, missing = [] }) => [
    ...missing,
    ...(point?.doubt === undefined ? [] : [`${point.where}: ${point.doubt}`]),
  ]);
  return { level, summary: summaryOf(volumes), notes: [...new Set(notes)], volumes };
}

function lossOf({ volume, copy, missing, isUnchanged }: SurveyedVolume, nowMs: number): FireLoss {
  const { name, usedBytes, policy, scheduleOrigins } = volume;
  const isOptedOut = policy.backupSchedule === undefined && scheduleOrigins?.backup !== undefined;
  const facts = {
    name,
    isOptedOut,
    ...(usedBytes !== undefined && { usedBytes }),
    ...(missing.length > 0 && { missing }),
  };
  if (copy === undefined)
    return { ...facts, level: isOptedOut ? 'none' : 'error', loses: 'everything' };
  const { flaws, cautions, ...point } = copy;
  const ageMs = Math.max(0, nowMs - Date.parse(copy.at));
  const isWhole = isUnchanged || copy.kind === 'primary';
  const isExpected = (policy.backupSchedule ?? policy.backupPeriodMs) !== undefined;
  const isLate =
    copy.kind === 'backup' &&
    (isExpected || !(isWhole || isOptedOut)) &&
    ageMs > backupPeriodOf(policy, nowMs);
  const doubt = [...flaws, ...cautions, ...(isLate ? ['a backup is overdue'] : [])].join(
    '. Also, ',
  );
  return {
    ...facts,
    level: doubt === '' && missing.length === 0 ? 'ok' : 'warning',
    loses: isWhole ? 'nothing' : `the last ${atMostText(ageMs)}`,
    lostMs: isWhole ? 0 : ageMs,
    recoveryPoint: { ...point, ...(doubt !== '' && { doubt }) },
  };
}

function summaryOf(volumes: readonly FireLoss[]): string {
  const gone = volumes.filter(({ level }) => level === 'error').length;
  if (gone > 0) return `${countText(gone, 'volume')} would be gone for good`;
  const doubted = volumes.filter(({ level }) => level === 'warning').length;
  if (doubted > 0) return `the recovery of ${countText(doubted, 'volume')} is at risk`;
  const worst = volumes.find(({ isOptedOut }) => !isOptedOut);
  if (worst === undefined) return 'no volume needs a backup';
  return worst.loses === 'nothing'
    ? 'no volume that needs a backup would lose anything'
    : `each volume that needs a backup would lose at most ${worst.loses}`;
}

/** Units with their seconds, and how many of each are told before the next unit takes over. */
const UNITS = [
  ['s', 1, 59],
  ['min', 60, 59],
  ['h', 3_600, 47],
] as const;

/** A time span that is rounded up: 1 h 1 min is '2 h'. */
function atMostText(ms: number): string {
  for (const [unit, seconds, most] of UNITS) {
    const count = Math.max(1, Math.ceil(ms / 1_000 / seconds));
    if (count <= most) return `${count} ${unit}`;
  }
  return `${Math.ceil(ms / 86_400_000)} days`;
}
