/**
 * A session's own subtree delegations, and the numbers that it allocates for new inodes in them.
 */
import { HoldfastError } from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import type { DelegatedDirectories } from './delegation-record.ts';

/** The session that reads or changes something, and the volume in which it does. */
export type Visitor = InVolume & Pick<Context, 'ordinal' | 'isHolder'>;

/** The session's subtree delegations; undefined if it has none. */
export function ownDelegation(context: Visitor): DelegatedDirectories | undefined {
  return volumeOf(context).delegatedDirectories.find(({ holder }) => holder === context.ordinal);
}

/** Changes fields of the record of the session's subtree delegations. */
export function changeOwnDelegation(context: Visitor, change: Partial<DelegatedDirectories>): void {
  const delegatedDirectories = volumeOf(context).delegatedDirectories.map((one) =>
    one.holder === context.ordinal ? { ...one, ...change } : one,
  );
  changeVolume(context, { delegatedDirectories });
}

/**
 * Allocates the next number from the session's grant. Returns undefined if the volume's counter
 * applies instead. Throws CONFLICT if the grant is used up.
 */
export function takeOwnNumber(context: Visitor): number | undefined {
  const own = context.isHolder === true ? ownDelegation(context) : undefined;
  if (own === undefined) return undefined;
  if (own.next >= own.end) throw new HoldfastError('CONFLICT', 'the session needs new numbers');
  changeOwnDelegation(context, { next: own.next + 1 });
  return own.next;
}

/** The number that the holder's next inode gets. */
export function nextNumberOf(context: Visitor): number {
  return ownDelegation(context)?.next ?? volumeOf(context).nextInode;
}
