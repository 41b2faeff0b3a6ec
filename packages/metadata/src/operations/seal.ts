/**
 * A volume is sealed while a session has the lock at SEALED_AT on its root: no other session changes it. A receive
 * overwrites files and may roll the volume back, so it would lose what others write. The seal ends with the session.
 * A mirror's copy is always sealed, to all but the session that has the lock at RECEIVES_AT.
 */
import {
  HoldfastError,
  type Operation,
  RECEIVES_AT,
  ROOT_INODE,
  SEALED_AT,
} from '@holdfast/protocol';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { checkNothingDelegated } from '../delegation/delegated-directories.ts';
import { locksKey } from '../format/keys.ts';
import { LOCKS } from '../format/shard-records.ts';
import { countersOf } from '../sessions/counters.ts';
import { isOpen } from '../sessions/open-sessions.ts';
import { checkDelegation } from './volumes.ts';

const SEAL_LEVEL = 3;

/** The operations by which programs change files. */
export const CHANGES: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
  'create',
  'link',
  'unlink',
  'rmdir',
  'rename',
  'set-attributes',
  'write-extents',
  'fallocate',
  'set-xattr',
  'remove-xattr',
]);

/** Throws DELEGATED until every holder, who could go on writing, has given the volume back. */
export function setStandby(context: Context, isStandby: boolean): void {
  if (volumeOf(context).isStandby === isStandby) return;
  if (isStandby) {
    checkDelegation(context);
    checkNothingDelegated(context);
  }
  changeVolume(context, { isStandby });
}

/** Whether the volume is sealed to this session. */
export function isSealed(context: Context): boolean {
  const { transaction, volume, ordinal } = context;
  // A program's lock on a range that merely covers this byte is no seal.
  const locks = transaction.read(LOCKS, locksKey(volume, ROOT_INODE))?.posix ?? [];
  if (volumeOf(context).isStandby)
    return !locks.some(({ start, holder }) => start === RECEIVES_AT && holder === ordinal);
  const seal = locks.find(({ start, holder }) => start === SEALED_AT && isOpen(context, holder));
  return (
    seal !== undefined && seal.holder !== ordinal && countersOf(transaction).level >= SEAL_LEVEL
  );
}

/** Throws EROFS for a change to a sealed volume. A write delegation from before the seal holds until it is recalled. */
export function refuseSealed(context: Context, { op }: Operation): void {
  if (context.isHolder === true || !CHANGES.has(op) || !isSealed(context)) return;
  throw new HoldfastError(
    'EROFS',
    volumeOf(context).isStandby
      ? "the volume is a mirror's read-only copy; see 'holdfast mirror ls'"
      : 'the volume is receiving a stream; try again when that has ended',
  );
}
