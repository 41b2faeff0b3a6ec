/**
 * A volume is sealed while a session has the lock at SEALED_AT on its root: no other session changes it. A receive
 * overwrites files and may roll the volume back, so it would lose what others write. The seal ends with the session.
 */
import { HoldfastError, type Operation, ROOT_INODE, SEALED_AT } from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { locksKey } from '../format/keys.ts';
import { LOCKS } from '../format/shard-records.ts';
import { countersOf } from '../sessions/counters.ts';
import { isOpen } from '../sessions/open-sessions.ts';

const SEAL_LEVEL = 3;

const CHANGES: ReadonlySet<Operation['op']> = new Set<Operation['op']>([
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

/** Whether another session has sealed the volume. */
export function isSealed(context: Context): boolean {
  const { transaction, volume, ordinal } = context;
  // A program's lock on a range that merely covers this byte is no seal.
  const seal = transaction
    .read(LOCKS, locksKey(volume, ROOT_INODE))
    ?.posix.find(({ start, holder }) => start === SEALED_AT && isOpen(context, holder));
  return (
    seal !== undefined && seal.holder !== ordinal && countersOf(transaction).level >= SEAL_LEVEL
  );
}

/** Throws EROFS for a change to a sealed volume. A write delegation from before the seal holds until it is recalled. */
export function refuseSealed(context: Context, { op }: Operation): void {
  if (context.isHolder === true || !CHANGES.has(op) || !isSealed(context)) return;
  throw new HoldfastError(
    'EROFS',
    'the volume is receiving a stream; try again when that has ended',
  );
}
