/**
 * A session's own subtree delegations, and the numbers that it allocates for new inodes in them.
 */
import { HoldfastError } from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import type { DelegatedDirectories } from './delegation-record.ts';

/** The session that reads or changes something, and the volume in which it does. */
export type Visitor = InVolume & Pick<Context, 'ordinal' | 'isHolder'>;

/** The session's subtree delegations; undefined if it has none. */
export function ownHold(context: Visitor): DelegatedDirectories | undefined {
  return volumeOf(context).heldDirectories.find(({ holder }) => holder === context.ordinal);
}

/** Changes fields of the record of the session's subtree delegations. */
export function changeOwnHold(context: Visitor, change: Partial<DelegatedDirectories>): void {
  const heldDirectories = volumeOf(context).heldDirectories.map((one) =>
    one.holder === context.ordinal ? { ...one, ...change } : one,
  );
  changeVolume(context, { heldDirectories });
}

/**
 * Allocates the next number from the session's grant. Returns undefined if the volume's counter
 * applies instead. Throws CONFLICT if the grant is used up.
 */
export function takeOwnNumber(context: Visitor): number | undefined {
  const own = context.isHolder === true ? ownHold(context) : undefined;
  if (own === undefined) return undefined;
  if (own.next >= own.end) throw new HoldfastError('CONFLICT', 'the session needs new numbers');
  changeOwnHold(context, { next: own.next + 1 });
  return own.next;
}

/** The number that the holder's next inode gets. */
export function nextNumberOf(context: Visitor): number {
  return ownHold(context)?.next ?? volumeOf(context).nextInode;
}
