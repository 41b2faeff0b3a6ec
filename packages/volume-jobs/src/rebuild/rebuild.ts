/** Carries out the plan of a rebuild. Each step leaves alone what is there already, so it can be interrupted and repeated. */
import { crc32 } from 'node:zlib';
import type { Admin } from '@holdfast/api/client';
import type { ClusterClient } from '@holdfast/client';
import {
  describeFailure,
  HoldfastError,
  levelOf,
  type RestoreProgress,
  valueText,
} from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';
import type { OnThisHost } from '../block/image-files.ts';
import { type RestorerOptions, restoreClaimed } from '../restore/volume-restorer.ts';
import type { PlannedVolume } from './plan.ts';
import type { SavedSettings } from './saved-settings.ts';
import type { RebuildPlan } from './survey.ts';

/** Milliseconds between two tries to claim a restore that another process has. */
const CLAIM_RETRY_MS = 2_000;
/** The least gap to the lost cluster's volume numbers: it may have gone on counting after it saved its settings. */
const SKIPPED_NUMBERS = 10_000;

/** What {@link rebuild} works with. */
export interface RebuildParts extends OnThisHost {
  readonly client: ClusterClient;
  readonly admin: Admin;
  /** `position` counts from 1 to `count`. */
  readonly onProgress: (
    volume: { readonly name: string; readonly position: number; readonly count: number },
    progress?: RestoreProgress,
  ) => void;
  /** Told what holds a volume up, such as a lock. */
  readonly onNotice: (text: string) => void;
  readonly signal: AbortSignal;
}

/** Returns what has failed, a sentence each; the rest is done all the same. Throws the signal's reason, and if a repository or a schedule is refused. */
export async function rebuild(plan: RebuildPlan, parts: RebuildParts): Promise<string[]> {
  const { client, admin, signal } = parts;
  const failures: string[] = [];
  const attempt = (what: string, step: () => Promise<unknown>): Promise<boolean> =>
    step().then(
      () => true,
      (error: unknown) => {
        signal.throwIfAborted();
        failures.push(`${what}: ${describeFailure(error)}`);
        return false;
      },
    );
  const { bucket, webhook } = plan.settings;
  await addRepositories(plan.settings, parts);
  await addDefaultSchedules(plan.settings, admin);
  if (bucket !== undefined && (await admin('GET /v1/bucket')).bucket === undefined)
    await attempt('the bucket', () => admin('POST /v1/bucket', bucket));
  if (webhook !== undefined && (await admin('GET /v1/webhook')).origin === undefined)
    await attempt('the webhook', () => admin('POST /v1/webhook', { url: webhook }));
  // All volumes are made before any is filled. From then on a container waits for its data, and gets no empty volume.
  const begun: string[] = [];
  const hasBucket = (await admin('GET /v1/bucket')).bucket !== undefined;
  for (const volume of plan.volumes) {
    const { name, step, policy } = volume;
    if (step !== 'restore' && step !== 'create' && step !== 'done') continue;
    // The data must come back also while the bucket does not.
    const { archiveAfterMs = 0, ...unarchived } = policy;
    const isLeftOut = !hasBucket && archiveAfterMs > 0 && step !== 'done';
    const isMade = await attempt(`volume '${name}'`, async () => {
      if (step !== 'done')
        await make(client, isLeftOut ? { ...volume, policy: unarchived } : volume, plan, signal);
      await awaitClaim(client, volume, signal);
    });
    if (isMade && step === 'restore') begun.push(name);
    if (isMade && isLeftOut)
      failures.push(
        `volume '${name}' archives nothing: with the bucket back, run 'holdfast volume set ${name} archive-after=${valueText('archiveAfterMs', archiveAfterMs)}'`,
      );
  }
  for (const [at, name] of begun.entries())
    await attempt(`volume '${name}'`, () =>
      fill({ name, position: at + 1, count: begun.length }, parts),
    );
  return failures;
}

async function addRepositories(
  { repositories }: SavedSettings,
  { client, admin }: RebuildParts,
): Promise<void> {
  const known = await client.repositories.list();
  for (const { pruneSchedule, verifySchedule, verifyParts, ...repository } of repositories) {
    const { name, place } = repository;
    const there = known.find((one) => one.name === name);
    // The hosts that were named are gone. A directory is taken for this host's alone, as by 'backup repo add'.
    const isOwn = place.startsWith('/') && repository.hosts.length > 0;
    const hosts = isOwn ? [client.cluster.identity.name] : [];
    // An earlier run may have added it at a place from which it has moved.
    if (there?.place !== place)
      await admin('POST /v1/repositories', { ...repository, hosts, replace: there !== undefined });
    const upkeep = {
      ...(pruneSchedule && { pruneSchedule }),
      ...(verifySchedule && { verifySchedule, verifyParts }),
    };
    const hasUpkeep = (there?.pruneSchedule ?? there?.verifySchedule) !== undefined;
    if (!hasUpkeep && Object.keys(upkeep).length > 0)
      await admin('PATCH /v1/repositories/{name}', { name, ...upkeep });
  }
}

async function addDefaultSchedules(
  { defaultSchedules, withheld }: SavedSettings,
  admin: Admin,
): Promise<void> {
  const { defaults } = await admin('GET /v1/default-schedules');
  for (const { kind, pattern, policy } of defaultSchedules) {
    if (defaults.some((one) => one.kind === kind && one.pattern === pattern)) continue;
    const [schedule = '', keep, repository] = [
      `${kind}Schedule`,
      `${kind}Keep`,
      'backupRepository',
    ].map((field) => policy[field]?.toString());
    // It comes back in the run after the operator has added that repository.
    if (withheld?.repositories.some(({ name }) => name === repository)) continue;
    await admin('POST /v1/default-schedules', { kind, pattern, schedule, keep, repository });
  }
}

/**
 * The number above which the new volumes get theirs. CSI knows a volume by its name and number, so a PersistentVolume of the lost
 * cluster must not name a restored volume. Nor must one of another cluster that was rebuilt from the same settings.
 */
function numberAbove({ volumes }: SavedSettings, clusterId: string): number {
  const highest = volumes.reduce((most, { number }) => Math.max(most, number), 0);
  return highest + SKIPPED_NUMBERS + (crc32(clusterId) % SKIPPED_NUMBERS);
}

async function make(
  { volumes, cluster }: ClusterClient,
  { name, policy, backup }: PlannedVolume,
  { settings }: RebuildPlan,
  signal: AbortSignal,
): Promise<void> {
  const source = backup && {
    repository: backup.repository,
    volume: backup.volume,
    backup: backup.id,
  };
  const above = numberAbove(settings, cluster.map.clusterId);
  // Asking again restarts a restore that has failed. The options may have been changed since.
  const isNew = (await volumes.get(name, signal)) === undefined;
  const request = {
    name,
    policy: isNew ? policy : {},
    ...(source && { restore: { source, withPolicy: false } }),
    ...(levelOf(cluster.map) >= 4 && {
      rebuilt: { numberAbove: above, hasBackup: backup !== undefined },
    }),
  };
  await volumes.createRebuilt(request, signal);
}

/** Has the next claim of that name get the volume, unless one has got it already. */
async function awaitClaim(
  { volumes, call }: ClusterClient,
  { name, claim }: PlannedVolume,
  signal: AbortSignal,
): Promise<void> {
  if (claim === undefined) return;
  const { number } = await volumes.byName(name, signal);
  await call('registry.kubernetes-claim', { volume: number, name: claim }, signal);
}

/** Waits while another process fills the volume, as the volume driver does for a container that needs it. */
async function fill(
  volume: Parameters<RebuildParts['onProgress']>[0],
  { client, mounts, onProgress, onNotice, signal }: RebuildParts,
): Promise<void> {
  const { name } = volume;
  let told: unknown;
  const tell = (text: unknown): void => {
    if (typeof text === 'string' && text !== told) onNotice(`volume '${name}': ${text}`);
    told = text ?? told;
  };
  const options: RestorerOptions = {
    mounts,
    signal,
    report: (event, { text, reason }) => tell(event === 'restore.trouble' ? reason : text),
    localVolume: () => Promise.reject(new HoldfastError('INTERNAL', 'a rebuild imports nothing')),
    onProgress: (progress: RestoreProgress) => onProgress(volume, progress),
  };
  for (let outcome: string | undefined; ;) {
    signal.throwIfAborted();
    const { restore } = (await client.volumes.get(name, signal)) ?? {};
    if (restore?.state === 'done') return;
    if (restore?.state !== 'restoring' || outcome === 'left')
      throw new HoldfastError('CONFLICT', restore?.trouble ?? 'its restore has stopped');
    onProgress(volume, restore.progress);
    tell(restore.trouble);
    outcome = await restoreClaimed(client, name, options).catch(async (error: unknown) => {
      if (!(error instanceof HoldfastError && error.code === 'CONFLICT')) throw error;
      await pause(CLAIM_RETRY_MS, signal);
      return undefined;
    });
  }
}
