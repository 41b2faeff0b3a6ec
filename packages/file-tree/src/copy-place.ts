/** The interface for copies that appear whole or not at all, in directories and volumes. */
import { HoldfastError, nameText } from '@holdfast/protocol';
import type { TreeSink } from './sink.ts';

/** What a copy will be called, in the directory that its place is made for. */
export interface CopyTarget {
  /** Checked with isSafeName. */
  readonly name: string;
  /** Whether what has the name is replaced, all of it. */
  readonly overwrite: boolean;
  /** A directory never replaces something else, and nothing else replaces a directory. */
  readonly isDirectory: boolean;
}

/**
 * A hidden directory beside the name that the copy is to get. Who dies while building leaves it; it
 * is removed by the next who makes a place in the same directory. That one does not see every lock: in a
 * mount, the flock of a directory holds on its own host only. So it renames a place before it removes
 * anything in it, and a place that has lost its name is not published.
 */
export interface CopyPlace {
  /** Its root takes the one entry with the name of the target, and no attributes. */
  readonly sink: TreeSink;
  /** That name. */
  readonly name: string;
  /** Gives the copy its name in one step; it is durable when this resolves. EEXIST as at the beginning. */
  publish(): Promise<void>;
  /** Removes what was built. */
  discard(): Promise<void>;
}

/**
 * Throws EEXIST, EISDIR or ENOTDIR unless the target may take the place of what is there; answers
 * whether there is something. `found`: whether that is a directory, `undefined` for nothing.
 */
export function checkTarget(
  { name, overwrite, isDirectory }: CopyTarget,
  found: boolean | undefined,
): boolean {
  if (found === undefined) return false;
  const shown = JSON.stringify(nameText(name));
  if (!overwrite) throw new HoldfastError('EEXIST', `${shown} exists already`);
  if (found && !isDirectory)
    throw new HoldfastError('EISDIR', `${shown} is a directory; a file cannot replace it`);
  if (!found && isDirectory)
    throw new HoldfastError(
      'ENOTDIR',
      `${shown} is not a directory; a directory cannot replace it`,
    );
  return true;
}

/** Times that another name is tried when somebody took a new place for an abandoned one. */
export const PLACE_ATTEMPTS_MAX = 5;

/** Thrown when each of the attempts failed. */
export function noPlace(): HoldfastError {
  return new HoldfastError('CONFLICT', 'others make and remove copies here; try again');
}

/** Thrown when a place has lost its name: files may be missing in it. */
export function placeTaken(): HoldfastError {
  return new HoldfastError(
    'CONFLICT',
    'another copy into this directory took this one for abandoned, and removed it; try again',
  );
}
