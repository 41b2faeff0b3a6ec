/** Tells a leader where in a volume sessions are at work, and what of it is uncached. */
import type {
  Command,
  InodeNumber,
  NoCacheSubtree,
  SessionId,
  VolumeNumber,
} from '@holdfast/protocol';
import type { InVolume } from '../context.ts';
import {
  type DirectoryHold,
  holdsBelow,
  isAllUncached,
} from '../delegation/delegated-directories.ts';
import { volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { findEntry, type Place } from '../namespace/dentries.ts';
import { delegationHolders } from '../operations/volumes.ts';
import { presentTree } from '../snapshots/trees.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { directoriesAbove, isDirectory, partWith } from './subtrees.ts';

/** Directories above an inode that are told: each change is looked up so, and trees may be thousands deep. */
const ABOVE_MAX = 8;

/** Where an inode is. */
export interface Position {
  readonly ino: InodeNumber;
  readonly isDirectory: boolean;
  /** The directories in which it lies, the nearest first; ABOVE_MAX at most. */
  readonly above: readonly InodeNumber[];
  /** The uncached part that has it. */
  readonly part: NoCacheSubtree | undefined;
}

/** Undefined: there is no such volume, it is for one host at a time, or some of its records are still in another shard. */
function inVolume(state: StateReader, home: VolumeNumber): InVolume | undefined {
  const transaction = new Transaction(state);
  const volume = presentTree(transaction, home);
  const isForMany = home !== 0 && transaction.read(VOLUME, volumeKey(volume))?.isSingle === false;
  return isForMany && !transaction.restsOnPart(volume) ? { transaction, volume } : undefined;
}

/** The parts of a volume that no host caches. */
export function uncachedPartsOf(state: StateReader, home: VolumeNumber): readonly NoCacheSubtree[] {
  const transaction = new Transaction(state);
  return transaction.read(VOLUME, volumeKey(presentTree(transaction, home)))?.uncached ?? [];
}

/** Undefined for a volume that can have no uncached parts. */
export function positionOf(
  state: StateReader,
  home: VolumeNumber,
  ino: InodeNumber,
): Position | undefined {
  const context = inVolume(state, home);
  if (context === undefined) return undefined;
  const above = [...directoriesAbove(context, ino).take(ABOVE_MAX)];
  return { ino, isDirectory: isDirectory(context, ino), above, part: partWith(context, ino) };
}

/** What a name stands for. Undefined: nothing, or as with {@link positionOf}. */
export function inodeNamed(
  state: StateReader,
  home: VolumeNumber,
  place: Place,
): InodeNumber | undefined {
  const context = inVolume(state, home);
  return context && findEntry(context, place)?.ino;
}

/** The holds that keep a directory, or that of a file, from being held. None for an uncached one: nobody could hold it anyway. */
export function blockingHolds(
  state: StateReader,
  home: VolumeNumber,
  ino: InodeNumber,
): readonly DirectoryHold[] {
  const context = inVolume(state, home);
  if (context === undefined) return [];
  const [top] = isDirectory(context, ino) ? [ino] : directoriesAbove(context, ino);
  return top === undefined || partWith(context, top) !== undefined ? [] : holdsBelow(context, top);
}

/** The sessions whose caches keep others from holding a volume. */
export function cachingSessions(state: StateReader, home: VolumeNumber): readonly SessionId[] {
  const context = inVolume(state, home);
  return context === undefined ? [] : delegationHolders(context);
}

/** Whether a command would now change only what no host caches. */
export function changesUncached(state: StateReader, { volume, operation }: Command): boolean {
  const context = inVolume(state, volume);
  return context !== undefined && isAllUncached({ ...context, ordinal: 0 }, operation);
}
