/** Works out from listings and times what has changed, when the shard no longer remembers it. */
import type { Attributes } from '@holdfast/protocol';
import { microseconds, type Watch, type WatchedFiles } from './watched-files.ts';

/** The present state of a watched inode. */
export interface Relisted {
  readonly attributes: Attributes | undefined;
  readonly entries: ReadonlyMap<string, Attributes>;
}

/**
 * Makes pending what differs from all that the watchers have been told. `sinceUs`: the time before which they know everything, in
 * microseconds since the epoch. It keeps most of this host's own writes from being announced again.
 */
export function compareWithTold(
  files: WatchedFiles,
  watch: Watch,
  { attributes, entries }: Relisted,
  sinceUs: number,
): void {
  const parent = watch.ino;
  const changed = (now: Attributes, toldUs: number): void => {
    const nowUs = microseconds(now.ctimeNs);
    // Only a rollback takes a time back.
    if (nowUs < toldUs) changedSince(files, now, -Infinity);
    else if (nowUs > toldUs) changedSince(files, now, sinceUs);
  };
  for (const entry of watch.entries?.values() ?? [])
    if (entries.get(entry.name)?.ino !== entry.ino) files.pendingName(entry);
  for (const [name, now] of entries) {
    const told = files.entryAt({ parent, name });
    const from = files.entriesOf(now.ino).at(0);
    if (from !== undefined) changed(now, from.changedUs);
    else written(files, now);
    if (told?.ino === now.ino) continue;
    const isMoved = from !== undefined && (now.kind === 'directory' || now.nlink === 1);
    files.arriving(files.pendingName({ parent, name }), now, isMoved ? from : undefined);
    if (isMoved) files.pendingName(from).wentTo = { parent, name };
  }
  if (watch.attributes === undefined) return;
  if (attributes === undefined || attributes.nlink === 0)
    files.pendingEvent(watch.attributes, 'remove');
  else changed(attributes, microseconds(watch.attributes.ctimeNs));
}

/**
 * The same for a watch without an earlier listing. Removed names cannot be known, so a changed directory gets an event itself.
 * Without a time, all names count as made.
 */
export function compareWithTime(
  files: WatchedFiles,
  watch: Watch,
  { attributes, entries }: Relisted,
  sinceUs: number,
): void {
  for (const [name, now] of entries) {
    changedSince(files, now, sinceUs);
    const at = { parent: watch.ino, name };
    if (microseconds(now.birthNs) < sinceUs) continue;
    files.rewind(at, undefined, 'new');
    files.arriving(files.pendingName(at), now, undefined);
  }
  if (attributes === undefined) return;
  if (attributes.nlink === 0) files.pendingEvent(attributes, 'remove');
  else if (attributes.kind !== 'directory') changedSince(files, attributes, sinceUs);
  else if (microseconds(attributes.ctimeNs) >= sinceUs)
    files.pendingEvent(attributes, 'attributes');
}

function changedSince(files: WatchedFiles, now: Attributes, sinceUs: number): void {
  if (microseconds(now.ctimeNs) < sinceUs) return;
  // A program may have set the time of modification back after writing.
  written(files, now);
  if (now.ctimeNs !== now.mtimeNs) files.pendingEvent(now, 'attributes');
}

function written(files: WatchedFiles, now: Attributes): void {
  if (now.kind !== 'file') return;
  files.pendingEvent(now, 'modify');
  files.pendingEvent(now, 'close');
}
