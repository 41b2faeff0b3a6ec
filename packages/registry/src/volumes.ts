/** Operations of the registry on volumes. */

import {
  backupSourceText,
  checkVolumeName,
  differingFields,
  LIMITS,
  levelOf,
  POLICY_FIELDS,
  type PolicyKey,
  policyField,
  replacedText,
  type ShardId,
  SYSTEM_SHARD,
  type VolumeNumber,
  type VolumeOrigin,
  type VolumePolicy,
  type VolumeRecord,
  valueText,
} from '@holdfast/protocol';
import { runsAnew as backupRunsAnew } from './backup-jobs.ts';
import { lacksBucket } from './bucket.ts';
import { type ChangeOf, REGISTRY_LIMITS, type RegistryResult } from './commands.ts';
import { noteCopies } from './copy-goals.ts';
import { baseOfChange, baseOfNew, withChoices, withFirstOrigins } from './default-schedules.ts';
import { lacksHosts } from './erasure.ts';
import {
  cameNow,
  refuseLateCreate,
  refuseLateRemove,
  refuseLateSet,
  setNow,
} from './late-changes.ts';
import { refuseNeededCopy } from './mirrors.ts';
import { checkHostName } from './names.ts';
import { basisOfComparison, completePolicy, inheritedPolicy, whyTypeRefuses } from './policy.ts';
import { withGroupBackup } from './projects.ts';
import type { RegistryRecords, StoredVolume } from './records.ts';
import { unknownRepository } from './repositories.ts';
import { beginRestore, refuseSource, restoreAgain, sameSource, whyIncomplete } from './restores.ts';
import { changed, done, refuse, unchanged } from './results.ts';
import { withPolicy } from './schedule-runs.ts';
import { chargeToken, refuseBeyondShare } from './token-shares.ts';
import { leaveClones, whyInUse } from './volume-uses.ts';

/** See the change's own description; likewise all below. `time` is the command's, ISO 8601. */
export function createVolume(
  records: RegistryRecords,
  change: ChangeOf<'create-volume'>,
  time: string,
): RegistryResult {
  const wrong = checkVolumeName(change.name);
  if (wrong !== undefined) return refuse(nameCode(change.name), wrong);
  const existing = records.volumeNamed(change.name);
  if (existing !== undefined) return createAgain(records, existing, change, time);
  const parent = change.from === undefined ? undefined : records.volumes.get(change.from.volume);
  const inherited = parent && inheritedPolicy(parent.record.policy);
  const policy = completePolicy(change.policy, baseOfNew(records, change, inherited));
  if (typeof policy === 'string') return refuse('BAD_REQUEST', policy);
  const refusal =
    refuseLateCreate(records, change) ??
    refuseBeyondShare(records, change.token) ??
    refuseSource(records, change) ??
    unknownRepository(records, policy) ??
    lacksBucket(records, policy) ??
    lacksHosts(records, change.policy) ??
    (change.from === undefined ? undefined : checkParent(parent, change)) ??
    refuseForType(records, policy, parent && policyOfImage(parent.record, change));
  if (refusal !== undefined) return refusal;
  const shard = change.shard ?? chosenShard(records, parent?.record.shard);
  if (change.shard !== undefined && !volumeShards(records).has(change.shard)) {
    return noShard(records, change.shard);
  }
  const above = change.rebuilt?.numberAbove ?? 0;
  const nextVolume = Math.max(records.present.nextVolume, above + 1) as VolumeNumber;
  if (records.volumes.size >= REGISTRY_LIMITS.volumesMax) {
    return refuse('CONFLICT', `a cluster has at most ${REGISTRY_LIMITS.volumesMax} volumes`);
  }
  // Shards give the numbers above to trees, which hold the files of other volumes.
  if (nextVolume > LIMITS.volumesMax) {
    return refuse('CONFLICT', `this cluster has used all its ${LIMITS.volumesMax} volume numbers`);
  }
  const made: VolumeRecord = {
    number: nextVolume,
    name: change.name,
    shard,
    policy,
    state: 'creating',
    createdAt: time,
    attachedTo: [],
    ...(change.policy.access === undefined &&
      parent?.record.database !== undefined && { database: parent.record.database }),
    ...(policy.snapshotSchedule !== undefined && { snapshotRuns: { since: time } }),
    ...(policy.backupSchedule !== undefined && { backupRuns: backupRunsAnew(undefined, time) }),
    ...(change.from !== undefined &&
      parent !== undefined && { from: originIn(shard, change.from, parent.record) }),
    ...(change.restore !== undefined && {
      restore: beginRestore(change.restore, change.policy, time),
    }),
    ...(change.rebuilt?.hasBackup === false && { mark: { hasNoBackup: true, restores: [] } }),
  };
  const record = withFirstOrigins(records, made, change.policy);
  records.setCluster({ nextVolume: (nextVolume + 1) as VolumeNumber });
  records.putVolume({ record, ...cameNow(records, change), ...chargeToken(records, change.token) });
  noteCopies(records, record, 0);
  return done({ volume: record });
}

/** Names the shard of the snapshot where the clone is in another. */
function originIn(
  shard: ShardId,
  from: Omit<VolumeOrigin, 'volumeName' | 'shard'>,
  parent: VolumeRecord,
): VolumeOrigin {
  const isRemote = shard !== parent.shard;
  return { ...from, volumeName: parent.name, ...(isRemote && { shard: parent.shard }) };
}

/** What stands in the way of a clone of this volume. */
function checkParent(
  parent: StoredVolume | undefined,
  { from, policy }: ChangeOf<'create-volume'>,
): RegistryResult | undefined {
  if (parent === undefined) return noVolume(`number ${from?.volume}`);
  const { name, state } = parent.record;
  if (state !== 'ready' || parent.removal !== undefined) {
    return refuse(
      'CONFLICT',
      `volume '${name}' is ${state === 'creating' ? 'being made' : 'being removed'}`,
    );
  }
  const incomplete = whyIncomplete(parent.record);
  if (incomplete !== undefined) return refuse('CONFLICT', incomplete);
  const { type = 'file' } = parent.record.policy;
  if ((policy.type ?? type) !== type)
    return refuse('BAD_REQUEST', `a clone of '${name}' is a ${type} volume too: leave out type`);
  const fixed = (['uid', 'gid', 'mode'] as const).filter((key) => policy[key] !== undefined);
  if (fixed.length === 0) return undefined;
  return refuse(
    'BAD_REQUEST',
    `a clone's root has the owner and mode of the snapshot: leave out ${fixed.join(', ')}, and use chown and chmod on it`,
  );
}

/** The policy that the image of a clone was made under, as far as the type's rules ask. */
function policyOfImage(
  { policy }: VolumeRecord,
  { snapshotBytes }: ChangeOf<'create-volume'>,
): VolumePolicy {
  return { ...policy, quotaBytes: snapshotBytes ?? policy.quotaBytes };
}

function refuseForType(
  records: RegistryRecords,
  policy: VolumePolicy,
  image?: VolumePolicy,
): RegistryResult | undefined {
  const why = whyTypeRefuses(policy, image, levelOf(records.cluster));
  return why === undefined ? undefined : refuse('BAD_REQUEST', why);
}

function nameCode(name: string): 'ENAMETOOLONG' | 'EINVAL' {
  return name.length > 255 ? 'ENAMETOOLONG' : 'EINVAL';
}

/** Success when the volume is what is asked for now. */
function createAgain(
  records: RegistryRecords,
  existing: StoredVolume,
  { policy: asked, from, restore: wish, shard }: ChangeOf<'create-volume'>,
  time: string,
): RegistryResult {
  const { name, policy: present, from: origin, restore } = existing.record;
  // A clone or a restored volume that was asked for without options has what its source had then.
  const isWithSource = origin !== undefined || restore !== undefined;
  const base = isWithSource ? present : basisOfComparison(present);
  const policy = completePolicy(asked, base);
  if (typeof policy === 'string') return refuse('BAD_REQUEST', policy);
  if (existing.removal !== undefined) {
    return refuse('CONFLICT', `volume '${name}' is being removed; try again when it is gone`);
  }
  if (origin?.volume !== from?.volume || origin?.snapshot !== from?.snapshot) {
    const is =
      origin === undefined
        ? 'not as a clone'
        : `as a clone of ${origin.volumeName}@${origin.snapshot}`;
    return refuse('CONFLICT', `volume '${name}' exists, ${is}`);
  }
  if (shard !== undefined && shard !== existing.record.shard) {
    return refuse('CONFLICT', `volume '${name}' exists, in shard ${existing.record.shard}`);
  }
  if (!sameSource(restore?.source, wish?.source)) {
    const is = restore === undefined ? 'no backup' : backupSourceText(restore.source);
    return refuse('CONFLICT', `volume '${name}' exists, made from ${is}`);
  }
  // To choose the access that the volume has by default is no conflict, and the choice is kept.
  const isChosenNow = present.access === undefined && policy.access === 'many';
  const differing = differingFields(isChosenNow ? { ...present, access: 'many' } : present, policy);
  if (differing.length > 0) {
    const differences = differing.map((key) => differenceText(key, present, policy)).join('; ');
    const message = `volume '${name}' exists with other options: ${differences}; see 'holdfast volume set'`;
    return refuse('CONFLICT', message, { policy: present });
  }
  const chosen = isChosenNow ? { ...withoutDatabase(existing.record), policy } : undefined;
  const again = restoreAgain(chosen ?? existing.record, time) ?? chosen;
  if (again === undefined) return unchanged({ volume: existing.record });
  records.putVolume({ ...existing, record: again });
  return done({ volume: again });
}

/** The record of a volume whose access somebody has chosen: from then on, a database there decides nothing. */
function withoutDatabase({ database: _, ...record }: VolumeRecord): VolumeRecord {
  return record;
}

function differenceText(key: PolicyKey, present: VolumePolicy, asked: VolumePolicy): string {
  const { option } = policyField(key);
  return `${option} is ${valueText(key, present[key])}, not ${valueText(key, asked[key])}`;
}

/** Volumes of each volume shard. */
function volumeShards(records: RegistryRecords): Map<ShardId, number> {
  const counts = new Map<ShardId, number>();
  for (const { shard, isOpening } of records.shards.values())
    if (shard !== SYSTEM_SHARD && isOpening !== true) counts.set(shard, 0);
  for (const { record } of records.volumes.values()) {
    counts.set(record.shard, (counts.get(record.shard) ?? 0) + 1);
  }
  return counts;
}

function noShard(records: RegistryRecords, shard: ShardId): RegistryResult {
  const there = [...volumeShards(records).keys()].sort((a, b) => a - b).join(', ');
  return refuse('BAD_REQUEST', `there is no volume shard ${shard}: there are ${there}`);
}

/**
 * The volume shard with the fewest volumes, so that leaders share the work. A clone lies in the shard of
 * its snapshot, which costs least, unless that has very many more.
 */
function chosenShard(records: RegistryRecords, parent: ShardId | undefined): ShardId {
  const counts = volumeShards(records);
  const [first] = [...counts].sort(([a, countA], [b, countB]) => countA - countB || a - b);
  const [emptiest, fewest] = first ?? [SYSTEM_SHARD, 0];
  if (parent === undefined) return emptiest;
  const { crowdedTimes, crowdedVolumes } = REGISTRY_LIMITS;
  const isCrowded = (counts.get(parent) ?? 0) > fewest * crowdedTimes + crowdedVolumes;
  return isCrowded ? emptiest : parent;
}

export function cancelCreate(
  records: RegistryRecords,
  change: ChangeOf<'cancel-create'>,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume === undefined) return unchanged();
  // One that comes back from the trash was made long ago.
  const isNew = volume.record.state === 'creating' && volume.record.trash === undefined;
  if (!isNew) return unchanged({ volume: volume.record });
  return replace(records, volume, { state: 'removing' });
}

export function volumeReady(
  records: RegistryRecords,
  change: ChangeOf<'volume-ready'>,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume === undefined) return noVolume(`number ${change.volume}`);
  const { trash, ...rest } = volume.record;
  const isOver = change.revision !== undefined && change.revision !== (trash?.revision ?? 0);
  if (rest.state !== 'creating' || isOver) return unchanged({ volume: volume.record });
  const record: VolumeRecord = { ...rest, state: 'ready' };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

export function beginRemove(
  records: RegistryRecords,
  change: ChangeOf<'begin-remove'>,
): RegistryResult {
  const volume = records.volumeNamed(change.name);
  if (volume === undefined) return noVolume(`'${change.name}'`);
  const { record } = volume;
  if (change.number !== undefined && change.number !== record.number)
    return refuse('NOT_FOUND', replacedText(change.name));
  const refusal = refuseLateRemove(volume, change) ?? refuseNeededCopy(records, record.name);
  if (refusal !== undefined) return refusal;
  if (record.state === 'creating') {
    return refuse('CONFLICT', `volume '${record.name}' is still being made; try again in a moment`);
  }
  if (record.attachedTo.length > 0) {
    const hosts = record.attachedTo.join(', ');
    return refuse(
      'CONFLICT',
      `volume '${record.name}' is in use on ${hosts}; stop its containers first, or run 'holdfast volume detach ${record.name}' there`,
      {
        attachedTo: record.attachedTo,
      },
    );
  }
  const { trashMs = POLICY_FIELDS.trashMs.absent } = record.policy;
  const keepMs = change.forGood === true ? 0 : trashMs;
  // Half a filling is no reason to refuse. But somebody may have put files beside it: only the trash keeps these.
  const isUnwanted = whyIncomplete(record) !== undefined && keepMs > 0;
  const force = change.force || volume.removal?.force === true || isUnwanted;
  if (volume.removal?.force === force)
    return unchanged({ volume: record, removal: volume.removal });
  const inUse = keepMs > 0 ? undefined : whyInUse(records, record);
  if (inUse !== undefined) return inUse;
  const removal = { force, keepMs, revision: records.present.answered };
  records.putVolume({ ...volume, removal });
  return done({ volume: record, removal });
}

export function cancelRemove(
  records: RegistryRecords,
  change: ChangeOf<'cancel-remove'>,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume === undefined) return noVolume(`number ${change.volume}`);
  const { removal, ...before } = volume;
  const { record } = volume;
  const isOver = change.revision !== undefined && change.revision !== removal?.revision;
  if (removal === undefined || isOver || record.state === 'removing')
    return unchanged({ volume: record });
  records.putVolume(before);
  return done({ volume: record });
}

export function volumeDestroyed(
  records: RegistryRecords,
  change: ChangeOf<'volume-destroyed'>,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume === undefined || volume.record.state === 'removing') return unchanged();
  return replace(records, volume, { state: 'removing' });
}

export function finishRemove(
  records: RegistryRecords,
  change: ChangeOf<'finish-remove'>,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume === undefined) return unchanged();
  if (volume.record.state !== 'removing') {
    return refuse('CONFLICT', `volume '${volume.record.name}' is not being removed`);
  }
  records.deleteVolume(volume);
  leaveClones(records, volume.record);
  return changed();
}

export function attach(records: RegistryRecords, change: ChangeOf<'attach'>): RegistryResult {
  const volume = records.volumeNamed(change.name);
  if (volume === undefined) return noVolume(`'${change.name}'`);
  const wrong = checkHostName(change.host);
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  const { attachedTo, state, name } = volume.record;
  if (state !== 'ready' || volume.removal !== undefined) {
    return refuse(
      'CONFLICT',
      `volume '${name}' is ${volume.removal === undefined ? state : 'being removed'}`,
    );
  }
  const incomplete = whyIncomplete(volume.record);
  if (incomplete !== undefined) return refuse('CONFLICT', incomplete, { restoring: true });
  if (volume.record.isStandby === true)
    return refuse(
      'CONFLICT',
      `volume '${name}' is a mirror's read-only copy; use a clone ('holdfast mirror drill'), or make this cluster the primary ('holdfast mirror promote')`,
    );
  if (isOvertaken(volume, change))
    return refuse('CONFLICT', `a later try to attach volume '${name}' has come first`);
  const isKnown = attachedTo.includes(change.host);
  if (!isKnown && attachedTo.length >= REGISTRY_LIMITS.attachmentsMax) {
    return refuse('CONFLICT', `at most ${REGISTRY_LIMITS.attachmentsMax} hosts use one volume`);
  }
  const use = records.cluster?.answered ?? 0;
  const hosts = isKnown ? attachedTo : [...attachedTo, change.host].sort();
  const record = { ...volume.record, attachedTo: hosts };
  const uses = [...usesWithout(volume, change.host), { host: change.host, use }];
  records.putVolume({ ...volume, record, uses, ...attemptsWith(volume, change) });
  return done({ volume: record, use });
}

function isOvertaken(
  { attempts = [] }: StoredVolume,
  { host, attempt }: ChangeOf<'attach'>,
): boolean {
  const last = attempts.find((one) => one.host === host);
  return attempt !== undefined && last?.by === attempt.by && last.count >= attempt.count;
}

function attemptsWith(
  { attempts = [] }: StoredVolume,
  { host, attempt }: ChangeOf<'attach'>,
): Pick<StoredVolume, 'attempts'> {
  if (attempt === undefined) return {};
  const all = [...attempts.filter((one) => one.host !== host), { host, ...attempt }];
  return { attempts: all.slice(-REGISTRY_LIMITS.attemptsMax) };
}

function usesWithout({ uses = [] }: StoredVolume, host: string): NonNullable<StoredVolume['uses']> {
  return uses.filter((one) => one.host !== host);
}

export function detach(records: RegistryRecords, change: ChangeOf<'detach'>): RegistryResult {
  const volume = records.volumeNamed(change.name);
  if (volume === undefined) return noVolume(`'${change.name}'`);
  const { attachedTo } = volume.record;
  const last = volume.uses?.find(({ host }) => host === change.host)?.use;
  const isOver = change.use !== undefined && last !== undefined && change.use !== last;
  const revision = records.present.answered;
  if (!attachedTo.includes(change.host) || isOver)
    return unchanged({ volume: volume.record, revision });
  const hosts = attachedTo.filter((host) => host !== change.host);
  const record = { ...volume.record, attachedTo: hosts };
  records.putVolume({ ...volume, record, uses: usesWithout(volume, change.host) });
  return done({ volume: record, revision });
}

export function setPolicy(
  records: RegistryRecords,
  change: ChangeOf<'set-policy'>,
  time: string,
): RegistryResult {
  const volume = records.volumeNamed(change.name);
  if (volume === undefined) return noVolume(`'${change.name}'`);
  if (change.number !== undefined && change.number !== volume.record.number)
    return refuse('NOT_FOUND', replacedText(change.name));
  const policy = completePolicy(change.policy, baseOfChange(volume.record, change.policy));
  if (typeof policy === 'string') return refuse('BAD_REQUEST', policy);
  const revision = records.present.answered;
  const differing = differingFields(policy, volume.record.policy);
  const late = refuseLateSet(volume, change, differing);
  if (late !== undefined) return late;
  const present =
    change.policy.access === undefined ? volume.record : withoutDatabase(volume.record);
  const noted = { ...volume, record: present, ...setNow(records, volume, change) };
  if (differing.length === 0) {
    const record = withChoices(records, present, change.policy);
    if (change.since !== undefined || record !== volume.record)
      records.putVolume({ ...noted, record });
    return unchanged({ volume: record, revision });
  }
  const refusal =
    changesRoot(volume, policy) ??
    refuseForType(records, policy, volume.record.policy) ??
    unknownRepository(records, policy) ??
    lacksBucket(records, policy) ??
    lacksHosts(records, change.policy) ??
    usedByMany(volume, policy);
  if (refusal !== undefined) return refusal;
  const chosen = withChoices(records, withPolicy(present, policy, time), change.policy);
  const isRegrouped = differing.includes('group') && policy.group !== '';
  const record = isRegrouped ? withGroupBackup(chosen, time) : chosen;
  records.putVolume({ ...noted, record, doubtRevision: revision });
  noteCopies(records, record, volume.record.policy.replicas);
  return done({ volume: record, revision });
}

/** The root has its owner and mode since it was made; only a restore, which writes the root, brings others along. */
function changesRoot(
  { record: { name, policy: before, restore } }: StoredVolume,
  policy: VolumePolicy,
): RegistryResult | undefined {
  if (restore?.state === 'restoring') return undefined;
  const fixed = differingFields(before, policy).find((key) => policyField(key).fixed !== undefined);
  if (fixed === undefined) return undefined;
  const { option, fixed: instead } = policyField(fixed);
  return refuse(
    'BAD_REQUEST',
    `${option} of volume '${name}' was set when it was made: ${instead}`,
  );
}

/** What several hosts have mounted for containers cannot be of one of them. */
function usedByMany(
  { record: { name, attachedTo, policy: before } }: StoredVolume,
  { access }: VolumePolicy,
): RegistryResult | undefined {
  if (access !== 'single' || before.access === 'single' || attachedTo.length < 2) return undefined;
  const message = `volume '${name}' is in use on ${attachedTo.join(', ')}; stop its containers on all hosts but one first`;
  return refuse('CONFLICT', message, { attachedTo });
}

export function noteSnapshotRun(
  records: RegistryRecords,
  change: ChangeOf<'note-snapshot-run'>,
  time: string,
): RegistryResult {
  const volume = records.volumes.get(change.volume);
  if (volume === undefined) return noVolume(`number ${change.volume}`);
  const { policy, snapshotRuns } = volume.record;
  const isStill = snapshotRuns !== undefined && policy.snapshotSchedule === change.schedule;
  const { due, snapshot } = change;
  if (!isStill || due <= (snapshotRuns.due ?? snapshotRuns.since))
    return unchanged({ volume: volume.record });
  return replace(records, volume, {
    snapshotRuns: { ...snapshotRuns, due, made: snapshot, madeAt: time },
  });
}

function replace(
  records: RegistryRecords,
  volume: StoredVolume,
  changes: Partial<VolumeRecord>,
): RegistryResult {
  const record = { ...volume.record, ...changes };
  records.putVolume({ ...volume, record });
  return done({ volume: record });
}

function noVolume(which: string): RegistryResult {
  return refuse('NOT_FOUND', `there is no volume ${which}`);
}
