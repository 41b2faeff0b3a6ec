/** Does one scheduled run: a backup, a prune, a verification or a renewal of locks. */

import { forgetChosen, listSnapshots, prune, type Repository, verify } from '@holdfast/backup';
import {
  codeOf,
  type JobOrder,
  levelOf,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { withDeadline } from '@holdfast/runtime';
import { parseBackupKeep } from '@holdfast/schedule';
import { noteGone, noteVerification, verificationOf } from '../backup/backup-reports.ts';
import { type ScheduledRules, unkeptBySchedules } from '../backup/keep-rules.ts';
import { backupHost } from '../backup/lineage.ts';
import { openKnown } from '../backup/repository-place.ts';
import { saveSettings } from '../rebuild/saved-settings.ts';
import { BackupRun, damagedIn, LOCK_WAIT_MS, membersOf, type RunParts } from './backup-run.ts';
import { renewLocks } from './renewal-run.ts';

/** Milliseconds to wait to have the repository alone. Few: no backup is handed out there while a prune waits. */
const ALONE_WAIT_MS = 5_000;
/** Milliseconds for a repository to open: other runs wait for the worker meanwhile. */
const OPEN_MS = 60_000;

/** The error of each volume of a run whose backup has failed. */
export type VolumeFailures = ReadonlyMap<VolumeNumber, unknown>;

/** Does a run; resolves when the cluster knows what came of it. Throws what has failed all of it. */
export async function doRun(order: JobOrder, parts: RunParts): Promise<VolumeFailures> {
  const { place } = order.repository;
  const warn = (text: string): void => parts.report('backup.warning', { place, text });
  const isForBackup = order.job.kind === 'backup';
  const open = (): Promise<Repository> =>
    withDeadline(place, OPEN_MS, (late) =>
      openKnown(order, { signal: AbortSignal.any([parts.signal, late]), warn, isForBackup }),
    );
  if (order.job.kind === 'backup') return backUp(order, await open(), parts);
  if (order.job.kind === 'renew') await renewLocks(order, open, parts);
  else if (order.job.kind === 'prune') await pruneAll(order, await open(), parts);
  else await verifyPart(order, await open(), parts);
  return new Map();
}

async function backUp(
  order: JobOrder,
  repository: Repository,
  parts: RunParts,
): Promise<VolumeFailures> {
  const { client, signal, report } = parts;
  const failures = await new BackupRun(order, repository, parts).make();
  const members = membersOf(order).filter(({ volume }) => !failures.has(volume.number));
  if (members.length === 0) return failures;
  if (levelOf(client.cluster.map) >= 3) await saveSettings(client, repository, signal);
  const volumes = members.map(({ volume }) => volume);
  await applyKeep(order, { repository, volumes }, parts).catch((error: unknown) => {
    // Others work there: the next run, or the next prune, does it.
    if (codeOf(error) !== 'EBUSY') throw error;
    report('backup.keep.waits', { volume: order.volume?.name, place: order.repository.place });
  });
  return failures;
}

/** Removes the scheduled backups of these volumes that no rule keeps, and resolves to their number. */
async function applyKeep(
  order: JobOrder,
  {
    repository,
    volumes,
  }: { readonly repository: Repository; readonly volumes: readonly VolumeRecord[] },
  parts: RunParts,
): Promise<number> {
  const { client, signal } = parts;
  // A run can take hours: a rule may have been corrected since it was handed out.
  const present = (await client.volumes.list(signal)).filter(
    ({ policy }) => policy.backupRepository === order.repository.name,
  );
  const ruleOf = ({ policy: { backupKeep } }: VolumeRecord) =>
    backupKeep === undefined ? undefined : parseBackupKeep(backupKeep).policy;
  const rules: ScheduledRules = {
    hostname: backupHost(client.cluster.map.clusterId),
    rules: new Map(present.map((volume) => [volume.number, ruleOf(volume)])),
    volumes: new Set(volumes.map(({ number }) => number)),
  };
  const onDamaged = damagedIn(order, parts);
  // The lock would hold up others, and mostly there is nothing to remove.
  const all = await listSnapshots(repository, signal, onDamaged);
  if (unkeptBySchedules(all, rules).length === 0) return 0;
  const how = { lockWaitMs: ALONE_WAIT_MS, signal, onDamaged };
  return (await forgetChosen(repository, (now) => unkeptBySchedules(now, rules), how)).length;
}

async function pruneAll(order: JobOrder, repository: Repository, parts: RunParts): Promise<void> {
  const { signal, report } = parts;
  const forgotten = await applyKeep(order, { repository, volumes: order.volumes }, parts);
  await parts.held.confirm();
  const result = await prune(repository, { lockWaitMs: ALONE_WAIT_MS, signal });
  report('backup.pruned', { repository: order.repository.name, forgotten, ...result });
}

async function verifyPart(order: JobOrder, repository: Repository, parts: RunParts): Promise<void> {
  const { name, place, verifyParts: m, verifyRuns } = order.repository;
  const turn = { n: ((verifyRuns?.done ?? 0) % Math.max(1, m)) + 1, m };
  const { client, signal, report } = parts;
  const result = await verify(repository, {
    readData: m === 0 ? 'none' : turn,
    lockWaitMs: LOCK_WAIT_MS,
    signal,
  });
  await noteVerification(client, place, verificationOf(result, Date.now()));
  await noteGone(client, place, repository);
  const { packs, packsRead, problems } = result;
  report('backup.verified', { repository: name, packs, packsRead, problems: problems.length });
}
