/**
 * Refuses changes that were held up while others went on. Their caller has read the registry's revision before its first try,
 * and sends it as `since`. Commands of older logs have none: they are not refused, and leave nothing new in the state.
 * See docs/decisions/0028-late-changes.md.
 */
import { POLICY_KEYS, type PolicyKey, policyField, type VolumePolicy } from '@holdfast/protocol';
import type { RegistryResult } from './commands.ts';
import type { RegistryRecords, StoredVolume } from './records.ts';
import { refuse } from './results.ts';

interface Asked {
  readonly since?: number;
}

/** What a volume remembers of the change that makes it, or brings it back. */
export function cameNow(
  records: RegistryRecords,
  { since }: Asked,
): Pick<StoredVolume, 'cameRevision'> {
  return since === undefined ? {} : { cameRevision: records.present.answered };
}

/** For a name that is free. A volume that was deleted for good leaves no record, so the kept answers are searched. */
export function refuseLateCreate(
  records: RegistryRecords,
  { name, since }: Asked & { readonly name: string },
): RegistryResult | undefined {
  if (since === undefined) return undefined;
  const results = records.answersSince(since);
  if (results === undefined) {
    const message = `too much has happened since volume '${name}' was asked for; ask again`;
    return refuse('CONFLICT', message, { mayBeLate: true });
  }
  const hadName = results.some((result) => {
    const volume = result.ok ? result.answer.volume : undefined;
    return volume?.name === name && (volume.state === 'creating' || volume.state === 'ready');
  });
  if (!hadName) return undefined;
  return refuse('CONFLICT', `volume '${name}' was removed after it was asked for; ask again`);
}

/** For the volume that has the name now. */
export function refuseLateRemove(
  { record, cameRevision }: StoredVolume,
  { since }: Asked,
): RegistryResult | undefined {
  if (since === undefined || cameRevision === undefined || cameRevision < since) return undefined;
  return refuse(
    'NOT_FOUND',
    `volume '${record.name}' was made or brought back after its removal was asked for, so it stays`,
  );
}

/** What a volume remembers of options that are set, also to the value that they have. */
export function setNow(
  records: RegistryRecords,
  { setRevisions }: StoredVolume,
  { since, policy }: Asked & { readonly policy: Partial<VolumePolicy> },
): Pick<StoredVolume, 'setRevisions'> {
  if (since === undefined) return {};
  const revisions = { ...setRevisions };
  for (const key of POLICY_KEYS) if (key in policy) revisions[key] = records.present.answered;
  return { setRevisions: revisions };
}

/** For the options that would change. */
export function refuseLateSet(
  { record: { name }, cameRevision = -1, setRevisions = {} }: StoredVolume,
  { since }: Asked,
  keys: readonly PolicyKey[],
): RegistryResult | undefined {
  if (since === undefined) return undefined;
  if (cameRevision >= since)
    return refuse(
      'NOT_FOUND',
      `volume '${name}' was made or brought back after this was asked for`,
    );
  const key = keys.find((one) => (setRevisions[one] ?? -1) >= since);
  if (key === undefined) return undefined;
  const message = `${policyField(key).option} of volume '${name}' was set after this was asked for; ask again`;
  return refuse('CONFLICT', message, { mayBeLate: true });
}

/** The number of a use is the revision of its attach. */
export function refuseLateRelease(
  { record: { name }, uses = [] }: StoredVolume,
  { host, since }: Asked & { readonly host: string },
): RegistryResult | undefined {
  const use = uses.find((one) => one.host === host)?.use;
  if (since === undefined || use === undefined || use < since) return undefined;
  return refuse(
    'NOT_FOUND',
    `host '${host}' has attached volume '${name}' after its release was asked for, so it keeps it`,
  );
}

/** For a volume in the trash, which is to be brought back or deleted. */
export function refuseLateInTrash(
  { record: { name, trash } }: StoredVolume,
  { since }: Asked,
): RegistryResult | undefined {
  if (since === undefined || trash === undefined || trash.revision < since) return undefined;
  return refuse(
    'NOT_FOUND',
    `volume '${name}' was removed after this was asked for, so it stays in the trash`,
  );
}
