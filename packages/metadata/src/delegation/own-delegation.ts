/** What a session holds of a volume that others use too, and the numbers that it gives to new inodes there. */
import { HoldfastError } from '@holdfast/protocol';
import { type Context, changeVolume, type InVolume, volumeOf } from '../context.ts';
import type { DelegatedDirectories } from './delegation-record.ts';

/** Who looks or changes something, and where. */
export type Visitor = InVolume & Pick<Context, 'ordinal' | 'isHolder'>;

/** What the session of a context holds; undefined: nothing. */
export function ownHold(context: Visitor): DelegatedDirectories | undefined {
  return volumeOf(context).heldDirectories.find(({ holder }) => holder === context.ordinal);
}

/** Changes fields of what the session holds. */
export function changeOwnHold(context: Visitor, change: Partial<DelegatedDirectories>): void {
  const heldDirectories = volumeOf(context).heldDirectories.map((one) =>
    one.holder === context.ordinal ? { ...one, ...change } : one,
  );
  changeVolume(context, { heldDirectories });
}

/** The next number of what a session holds. Undefined: it takes those of the volume. CONFLICT when all are used. */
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
