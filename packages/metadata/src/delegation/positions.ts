/** Lets the leader's policy find where in a volume sessions work, and what they have been granted. */
import type {
  Command,
  InodeNumber,
  NoCacheSubtree,
  SessionId,
  VolumeNumber,
} from '@holdfast/protocol';
import type { InVolume } from '../context.ts';
import { sessionKey, volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { SESSION } from '../format/shard-records.ts';
import { findEntry, type Place } from '../namespace/dentries.ts';
import { directoriesAbove, isDirectory, partWith } from '../no-cache/subtrees.ts';
import { delegationHolders } from '../operations/volumes.ts';
import { presentTree } from '../snapshots/trees.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { delegationsBelow, isAllNoCache, type SubtreeDelegation } from './delegated-directories.ts';
import { isVolumeFree } from './grants.ts';
import { ownDelegation } from './own-delegation.ts';

/**
 * The most ancestors that are reported. This runs for every change, and trees can be thousands
 * deep.
 */
const ABOVE_MAX = 16;

/** Where an inode is. */
export interface Position {
  readonly ino: InodeNumber;
  readonly isDirectory: boolean;
  /** Its ancestors, nearest first; at most ABOVE_MAX. */
  readonly above: readonly InodeNumber[];
  /** The no-cache subtree that contains it. */
  readonly part: NoCacheSubtree | undefined;
}

/**
 * Returns undefined if the volume does not exist, is single-host, or still has records in another
 * shard.
 */
function inVolume(state: StateReader, home: VolumeNumber): InVolume | undefined {
  const transaction = new Transaction(state);
  const volume = presentTree(transaction, home);
  const isForMany = home !== 0 && transaction.read(VOLUME, volumeKey(volume))?.isSingle === false;
  return isForMany && !transaction.restsOnPart(volume) ? { transaction, volume } : undefined;
}

/** The no-cache subtrees of a volume. */
export function noCacheSubtreesOf(
  state: StateReader,
  home: VolumeNumber,
): readonly NoCacheSubtree[] {
  const transaction = new Transaction(state);
  return transaction.read(VOLUME, volumeKey(presentTree(transaction, home)))?.noCache ?? [];
}

/** The position of an inode; undefined for a volume that cannot have no-cache subtrees. */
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

/** The inode that a name refers to; undefined if there is none, or as for {@link positionOf}. */
export function inodeNamed(
  state: StateReader,
  home: VolumeNumber,
  place: Place,
): InodeNumber | undefined {
  const context = inVolume(state, home);
  return context && findEntry(context, place)?.ino;
}

/** The subtree delegations at or below an inode. */
export function subtreesBelow(
  state: StateReader,
  home: VolumeNumber,
  top: InodeNumber,
): readonly SubtreeDelegation[] {
  const context = inVolume(state, home);
  return context === undefined ? [] : delegationsBelow(context, top);
}

/** What a session has in a volume, and could get. */
export interface Standing {
  /** It has the read delegation, and nothing keeps it from getting the volume's write delegation. */
  readonly isVolumeFree: boolean;
  /** How many subtrees are delegated to it. */
  readonly subtrees: number;
}

/** Undefined if the session or the volume is gone. */
export function standingOf(
  state: StateReader,
  { session, volume: home }: Pick<Command, 'session' | 'volume'>,
): Standing | undefined {
  const transaction = new Transaction(state);
  const volume = presentTree(transaction, home);
  const ordinal = transaction.read(SESSION, sessionKey(session))?.ordinal;
  const record = transaction.read(VOLUME, volumeKey(volume));
  if (ordinal === undefined || record === undefined) return undefined;
  const context = { transaction, volume, ordinal };
  return {
    isVolumeFree: record.holders.includes(ordinal) && isVolumeFree(context),
    subtrees: ownDelegation(context)?.directories.length ?? 0,
  };
}

/** The sessions whose delegations prevent others from getting a write delegation of a volume. */
export function cachingSessions(state: StateReader, home: VolumeNumber): readonly SessionId[] {
  const context = inVolume(state, home);
  return context === undefined ? [] : delegationHolders(context);
}

/** Whether a command would now change only no-cache subtrees. */
export function changesNoCache(state: StateReader, { volume, operation }: Command): boolean {
  const context = inVolume(state, volume);
  return context !== undefined && isAllNoCache({ ...context, ordinal: 0 }, operation);
}
