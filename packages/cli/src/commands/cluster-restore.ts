import { revert } from '@holdfast/backup';
import { hostMounts } from '@holdfast/host/mounts/host-mounts';
import { stopReason } from '@holdfast/host/stop-signal';
import { bytesText, countText, HoldfastError, type RestoreProgress } from '@holdfast/protocol';
import { passwordsOf } from '@holdfast/volume-jobs/backup/password';
import {
  checkLasting,
  type PlaceOptions,
  placeOf,
  storeOptionsOf,
  unlockAt,
} from '@holdfast/volume-jobs/backup/repository-place';
import type { FoundBackup, PlannedVolume } from '@holdfast/volume-jobs/rebuild/plan';
import { rebuild } from '@holdfast/volume-jobs/rebuild/rebuild';
import { type RebuildPlan, surveyRebuild } from '@holdfast/volume-jobs/rebuild/survey';
import { connectToCluster } from '@holdfast/volume-jobs/this-host';
import { timeText } from '@holdfast/volume-jobs/time-text';
import type { CommandContext } from '../context.ts';
import { credentialsIn } from '../credentials-file.ts';
import { table } from '../output.ts';
import { warningTo } from '../warnings.ts';
import { ID_SHOWN, onObjects } from './backup-work.ts';

/** Milliseconds between two lines of progress of one volume. */
const PROGRESS_MS = 2_000;

/** The options of `holdfast cluster restore`. */
export interface ClusterRestoreOptions extends PlaceOptions {
  readonly credentialsFile?: string;
  readonly cluster?: string;
  readonly newest?: boolean;
  readonly yes?: boolean;
}

/** `holdfast cluster restore`: brings a lost cluster back from a repository, into this one. */
export async function restoreCluster(
  { admin, startingAdmin, dataDirectory, output }: CommandContext,
  options: ClusterRestoreOptions,
): Promise<void> {
  const place = placeOf(options.repo);
  await checkLasting(place);
  const credentials = await credentialsIn(options.credentialsFile);
  const way = { place, credentials, ...(await storeOptionsOf(options)) };
  const opening = warningTo(output);
  const { repository, password } = await unlockAt(
    { ...way, ...(await passwordsOf(options)) },
    { ...opening, asOfMs: options.asOf },
  );
  // It waits for a peer that has only just been started, and refuses a host that may not set up the cluster.
  await startingAdmin('GET /v1/bucket');
  const client = await connectToCluster(dataDirectory, { triesAgain: true });
  try {
    const given = { repository, at: { ...way, password }, asOfMs: options.asOf };
    const plan = await surveyRebuild(client, given, {
      cluster: options.cluster,
      isNewest: options.newest,
      warn: opening.warn,
    });
    if (options.yes !== true) {
      const next = 'Nothing was changed. To go on, run the same command with --yes.';
      output.result({ ...shownPlan(plan), isRestored: false }, () => [
        ...planLines(plan),
        '',
        next,
      ]);
      return;
    }
    if (output.json) for (const line of cautions(plan)) opening.warn(line);
    else output.result(undefined, () => [...planLines(plan), '']);
    await revertAll(plan, client.cluster.map.clusterId, output);
    const failed = await rebuild(plan, {
      client,
      admin,
      mounts: hostMounts(dataDirectory),
      onProgress: progressTo(output),
      onNotice: opening.warn,
      signal: stopReason((signal) => `stopped by ${signal}; run it again to go on`),
    });
    const left = plan.volumes.filter(({ step }) =>
      ['taken', 'claimed', 'unreachable', 'elsewhere'].includes(step),
    );
    const failures = [
      ...plan.lacking,
      ...left.map((one) => `volume '${one.name}': ${stepText(one)}`),
      ...failed,
    ];
    if (failures.length > 0)
      throw new HoldfastError(
        'CONFLICT',
        `not everything is back; fix this, and run the command again: ${failures.join('; ')}`,
        { detail: { failures } },
      );
    const waiting = (await client.volumes.list())
      .filter(({ mark }) => mark?.hasNoBackup)
      .map(({ name }) => name);
    output.result({ ...shownPlan(plan), waiting, isRestored: true }, () =>
      doneLines(plan, waiting),
    );
  } finally {
    await client.close();
  }
}

/** Each only once for this cluster: a second run must not hide the backups that it has made since the first. */
async function revertAll(
  { past }: RebuildPlan,
  once: string,
  output: CommandContext['output'],
): Promise<void> {
  for (const [name, one] of past)
    await onObjects(output, `revert of ${name}`, { repo: name }, (work) =>
      revert(one, { ...work, once }),
    );
}

function progressTo(output: CommandContext['output']): Parameters<typeof rebuild>[1]['onProgress'] {
  let told = { name: '', atMs: 0 };
  return ({ name, position, count }, progress?: RestoreProgress) => {
    if (name === told.name && performance.now() - told.atMs < PROGRESS_MS) return;
    told = { name, atMs: performance.now() };
    const { bytes = 0, bytesExpected } = progress ?? {};
    const done =
      bytesExpected === undefined ? '' : `: ${bytesText(bytes)} of ${bytesText(bytesExpected)}`;
    output.progress(`restoring ${name} (${position} of ${count})${done}`);
  };
}

/** Without secrets. */
function shownPlan({
  savedAt,
  settings,
  volumes,
  applications,
  unreachable,
  lacking,
  past,
}: RebuildPlan) {
  return {
    clusterId: settings.clusterId,
    savedAt,
    repositories: settings.repositories.map(({ name, place }) => ({
      name,
      place,
      failure: unreachable.get(name),
      revertsTo: past.has(name) ? new Date(past.get(name)?.atMs ?? 0).toISOString() : undefined,
    })),
    lacking,
    defaultSchedules: settings.defaultSchedules,
    bucket: settings.bucket?.place,
    webhook: settings.webhook && URL.parse(settings.webhook)?.origin,
    volumes: volumes.map(({ backup, newer, ...volume }) => ({
      ...volume,
      backup: backup && shownBackup(backup),
      newer: newer && shownBackup(newer),
    })),
    applications,
  };
}

function shownBackup({ repository, id, timeNs }: FoundBackup) {
  return { repository, id, time: timeText(timeNs) };
}

function planLines(plan: RebuildPlan): string[] {
  const { clusterId, savedAt, repositories, defaultSchedules, bucket, webhook } = shownPlan(plan);
  const rows = plan.volumes.map((one) => [
    one.name,
    one.policy.type ?? 'file',
    one.backup === undefined ? '-' : `${one.backup.repository} ${one.backup.id.slice(0, ID_SHOWN)}`,
    one.backup === undefined ? '-' : timeText(one.backup.timeNs),
    stepText(one),
  ]);
  return [
    `cluster ${clusterId.slice(0, 8)}, with its settings of ${savedAt}`,
    ...repositories.map(
      ({ name, place, failure, revertsTo }) =>
        `repository '${name}' at ${place}${failure ? ` cannot be opened: ${failure}` : ''}${revertsTo ? ` goes back to ${revertsTo}, which hides later backups` : ''}`,
    ),
    ...defaultSchedules.map(({ kind, pattern }) => `default ${kind} schedule of '${pattern}'`),
    ...(bucket === undefined ? [] : [`bucket at ${bucket}`]),
    ...(webhook === undefined ? [] : [`webhook at ${webhook}`]),
    ...plan.lacking,
    '',
    ...table(['VOLUME', 'TYPE', 'BACKUP', 'MADE AT', 'PLAN'], rows),
    ...cautions(plan),
  ];
}

/** Where the choice of backups costs something. */
function cautions({ volumes, applications }: RebuildPlan): string[] {
  const split = applications
    .filter(({ isOfOneInstant }) => !isOfOneInstant)
    .map(
      (one) =>
        `${applicationText(one)} will come from DIFFERENT INSTANTS, so their files may not fit each other`,
    );
  const together = new Set(applications.flatMap((one) => one.volumes));
  const passedOver = volumes.flatMap(({ name, newer, step }) =>
    newer === undefined || step !== 'restore' || !together.has(name)
      ? []
      : `'${name}' has a newer backup of ${timeText(newer.timeNs)}, which is skipped so that it fits the other volumes of its group; --newest takes it`,
  );
  return [...split, ...passedOver];
}

function applicationText({ group, volumes }: RebuildPlan['applications'][number]): string {
  return `the volumes ${group === undefined ? '' : `of '${group}' `}(${volumes.join(', ')})`;
}

function stepText({ name, step, backup, claim, otherPlace }: PlannedVolume): string {
  return {
    restore: `restore it${claim === undefined ? '' : ` for claim ${claim}`}`,
    create: 'it has NO BACKUP: make it empty, and hold its containers back',
    done: backup === undefined ? 'it has NO BACKUP, and is there' : 'it is back',
    taken: `this cluster has another volume of that name, which 'holdfast volume rm --force ${name}' moves to the trash`,
    claimed: `claim ${claim} has got a new volume in this cluster: delete that claim and its PersistentVolume`,
    unreachable: 'the repository of its backups cannot be opened',
    elsewhere: `its backup is in another repository: with that one's password, run 'holdfast backup restore latest --repo ${otherPlace} --volume ${name} --to ${name}'`,
  }[step];
}

/** `waiting`: the volumes on which no container starts yet. */
function doneLines({ volumes, applications }: RebuildPlan, waiting: readonly string[]): string[] {
  const empty = volumes.filter(({ backup }) => backup === undefined).map(({ name }) => name);
  const restored = countText(volumes.length - empty.length, 'volume');
  const summary = `with ${restored} restored${empty.length > 0 ? `; without a backup: ${empty.join(', ')}` : ''}`;
  const toDo = applications
    .filter(({ isOfOneInstant }) => !isOfOneInstant)
    .map(
      (one) =>
        `${applicationText(one)} come from DIFFERENT INSTANTS: check their data before you use it`,
    );
  if (waiting.length > 0)
    toDo.push(
      `no container starts on a volume without a backup until you restore it from elsewhere, or run 'holdfast volume accept ${waiting.join(' ')}'`,
    );
  return toDo.length === 0
    ? [`the cluster is back, ${summary}`]
    : [`the rebuild has ended, ${summary}`, ...toDo];
}
