/**
 * Safety snapshots keep what a volume was before a rollback or a restore. From feature level 4 on they expire, which their names
 * say by a time with nine decimals. No earlier release gave such names, and users cannot.
 */
import { RESTORE_SNAPSHOTS, ROLLBACK_SNAPSHOTS } from '@holdfast/protocol';

/** Milliseconds after which a safety snapshot expires: a week, as long as the trash keeps a volume by default. */
export const SAFETY_SNAPSHOT_MS = 7 * 24 * 3_600_000;

const EXPIRING =
  /^before-(?:rollback|restore)-(group-)?(\d{4}-\d\d-\d\dT\d\d)-(\d\d)-(\d\d\.\d{3})\d{6}Z$/;

/** The default name of a snapshot: its time in UTC, in letters that a name may have: 2026-11-23T15-52-59.123Z. */
export function snapshotNameAt(timeNs: bigint): string {
  return new Date(Number(timeNs / 1_000_000n)).toISOString().replaceAll(':', '-');
}

/** The name of a new safety snapshot. The last six digits of `timeNs` should be drawn, so that two of one millisecond differ. */
export function safetySnapshotName(
  before: 'rollback' | 'restore',
  {
    timeNs,
    level,
    isOfGroup = false,
  }: { readonly timeNs: bigint; readonly level: number; readonly isOfGroup?: boolean },
): string {
  const prefix = before === 'rollback' ? ROLLBACK_SNAPSHOTS : RESTORE_SNAPSHOTS;
  if (level < 4) return `${prefix}${snapshotNameAt(timeNs)}`;
  const time = snapshotNameAt(timeNs).replace(
    'Z',
    `${String(timeNs % 1_000_000n).padStart(6, '0')}Z`,
  );
  return `${prefix}${isOfGroup ? 'group-' : ''}${time}`;
}

/** What the name of a safety snapshot says. */
interface SafetyTerms {
  /** Milliseconds since the epoch. */
  readonly takenMs: number;
  /** The latest that it stays. */
  readonly expiresMs: number;
  /** Other volumes have one of the same name. */
  readonly isOfGroup: boolean;
}

/** Undefined for a snapshot that does not expire. */
export function safetyTermsOf({
  name,
  isKept,
}: {
  readonly name: string;
  readonly isKept?: boolean;
}): SafetyTerms | undefined {
  const [, group, hour, minute, second] = EXPIRING.exec(name) ?? [];
  const takenMs = Date.parse(`${hour}:${minute}:${second}Z`);
  if (isKept === true || Number.isNaN(takenMs)) return undefined;
  return { takenMs, expiresMs: takenMs + SAFETY_SNAPSHOT_MS, isOfGroup: group !== undefined };
}

/** When a snapshot expires, in ISO 8601; undefined if it does not. */
export function expiryOf(snapshot: Parameters<typeof safetyTermsOf>[0]): string | undefined {
  const terms = safetyTermsOf(snapshot);
  return terms && new Date(terms.expiresMs).toISOString();
}
