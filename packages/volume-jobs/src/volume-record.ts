/** What a backup says of its volume, `.holdfast/volume.json` in the root of the snapshot. */
import {
  HoldfastError,
  newerFormat,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { readablePolicy } from '@holdfast/volume-options';

/** Where it lies. */
export const RECORD_PATH = '.holdfast/volume.json';
/** Bytes of one that is read. */
export const RECORD_BYTES_MAX = 64 * 1024;

/** A volume as its backup describes it. */
export interface VolumeInBackup {
  readonly name: string;
  readonly policy: Partial<VolumePolicy>;
  /** What it held. */
  readonly usedBytes?: number;
  readonly usedInodes?: number;
}

/** The file's bytes: the same for the same volume, so that a backup without changes writes nothing. */
export function encodeRecord(
  { name, policy }: Pick<VolumeRecord, 'name' | 'policy'>,
  used: { readonly usedBytes: number; readonly usedInodes: number },
): Uint8Array {
  const { usedBytes, usedInodes } = used;
  return Buffer.from(`${JSON.stringify({ version: 1, name, policy, usedBytes, usedInodes })}\n`);
}

function countIn(fields: Readonly<Record<string, unknown>>, name: string): number | undefined {
  const value = fields[name];
  return Number.isSafeInteger(value) && (value as number) >= 0 ? (value as number) : undefined;
}

function fieldsIn(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null
    ? (value as Readonly<Record<string, unknown>>)
    : {};
}

/**
 * A policy that somebody else wrote down, without fields that are missing or odd. A schedule comes with all that
 * belongs to it or not at all.
 */
export function policyIn(fields: Readonly<Record<string, unknown>>): Partial<VolumePolicy> {
  const policy = readablePolicy(fields);
  const isOdd = (key: keyof VolumePolicy): boolean =>
    fields[key] !== undefined && policy[key] === undefined;
  const { snapshotSchedule, snapshotKeep, ...others } = policy;
  const { backupSchedule, backupRepository, backupKeep, ...rest } = others;
  const hasSnapshots = snapshotSchedule !== undefined && snapshotKeep !== undefined;
  const hasBackups = backupSchedule !== undefined && backupRepository !== undefined;
  return {
    ...rest,
    ...(hasSnapshots && { snapshotSchedule, snapshotKeep }),
    ...(hasBackups && !isOdd('backupKeep') && { backupSchedule, backupRepository }),
    ...(hasBackups && backupKeep !== undefined && { backupKeep }),
  };
}

/** The same without the schedule of backups: another cluster has other repositories. */
export function policyElsewhere(fields: Readonly<Record<string, unknown>>): Partial<VolumePolicy> {
  const {
    backupSchedule: _,
    backupRepository: _into,
    backupKeep: _keep,
    erasure: _erasure,
    ...rest
  } = policyIn(fields);
  return rest;
}

/** The reverse of {@link encodeRecord}; fields that are missing or odd are left out. CORRUPT when it is no JSON, NEWER_FORMAT. */
export function decodeRecord(bytes: Uint8Array): VolumeInBackup {
  let document: unknown;
  try {
    document = JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch (cause) {
    throw new HoldfastError('CORRUPT', `${RECORD_PATH} of the backup is damaged`, { cause });
  }
  const fields = fieldsIn(document);
  if ((countIn(fields, 'version') ?? 1) > 1) throw newerFormat(`${RECORD_PATH} of the backup`);
  const policy = fieldsIn(fields['policy']);
  const [usedBytes, usedInodes] = [countIn(fields, 'usedBytes'), countIn(fields, 'usedInodes')];
  return {
    name: typeof fields['name'] === 'string' ? fields['name'] : '',
    policy: policyIn(policy),
    ...(usedBytes === undefined ? {} : { usedBytes }),
    ...(usedInodes === undefined ? {} : { usedInodes }),
  };
}
