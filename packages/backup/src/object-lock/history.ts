/** What the versions of a repository's objects say: its state at a time, and what may be removed. Pure. */
import type { ObjectVersion } from '@holdfast/object-store';

/** The versions and markers of one key, newest first. */
export type ObjectHistory = readonly ObjectVersion[];

/** Stores that give times in whole seconds leave ties. An object is written before it is deleted. */
function newestFirst(one: ObjectVersion, other: ObjectVersion): number {
  return (
    Number(other.isCurrent) - Number(one.isCurrent) ||
    other.atMs - one.atMs ||
    Number(other.isMarker) - Number(one.isMarker)
  );
}

/** The history of each key. */
export function historiesOf(versions: readonly ObjectVersion[]): Map<string, ObjectHistory> {
  const byKey = Map.groupBy(versions, ({ key }) => key);
  for (const history of byKey.values()) history.sort(newestFirst);
  return byKey;
}

/** What a read got at a time, in milliseconds since the epoch, or gets now. Undefined: the object was not there. */
export function versionAt(history: ObjectHistory, atMs = Infinity): ObjectVersion | undefined {
  const found = history.find((one) => one.atMs <= atMs);
  return found?.isMarker === false ? found : undefined;
}

/** Whether the current version was written over another one. */
export function isRewritten(history: ObjectHistory): boolean {
  return history.slice(1).some(({ isMarker }) => !isMarker) && versionAt(history) !== undefined;
}

/**
 * The entries that no state since `sinceMs` needs, oldest first. They must be removed in that order, and none after one that
 * stays: without its marker, a deleted object would be there again.
 */
export function needlessSince(history: ObjectHistory, sinceMs: number): ObjectVersion[] {
  const first = history.findIndex(({ atMs }) => atMs <= sinceMs);
  if (first < 0) return [];
  return history.slice(history[first]?.isMarker ? first : first + 1).toReversed();
}

/**
 * What makes an object again what it was at a time: nothing, a new marker, the removal of the markers over it, or a copy.
 * Newer versions are never removed: they may be locked, and the time may turn out to be the wrong one.
 */
export function stepBack(
  history: ObjectHistory,
  atMs: number,
):
  | { readonly step: 'none' | 'hide' }
  | { readonly step: 'copy'; readonly version: ObjectVersion }
  | { readonly step: 'uncover'; readonly markers: readonly ObjectVersion[] } {
  const [version, current] = [versionAt(history, atMs), versionAt(history)];
  // An earlier revert has left a copy.
  const isCopied = Boolean(version?.etag) && version?.etag === current?.etag;
  if (version === current || isCopied) return { step: 'none' };
  if (version === undefined) return { step: 'hide' };
  const markers = history.slice(0, history.indexOf(version));
  return markers.every(({ isMarker }) => isMarker)
    ? { step: 'uncover', markers }
    : { step: 'copy', version };
}
