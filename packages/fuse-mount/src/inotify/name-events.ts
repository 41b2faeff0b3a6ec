/** Finds the events that lead a watcher from the names that it knows to those that there are now. */
import type { Attributes, EntryName, InodeNumber } from '@holdfast/protocol';

/** What a name leads to. */
export type NamedInode = Pick<Attributes, 'ino' | 'kind'>;

/** A name that other hosts have touched. */
export interface NameChange extends EntryName {
  /** What watchers were last told that it leads to. */
  readonly before?: NamedInode | undefined;
  readonly after?: NamedInode | undefined;
  /** The last inode that was made under it. */
  readonly made?: NamedInode | undefined;
  /** Where a rename has taken the inode that it had, and from where one has brought the last. */
  readonly wentTo?: EntryName | undefined;
  readonly cameFrom?: EntryName | undefined;
}

/** IN_CREATE, IN_DELETE, or IN_MOVED_FROM and IN_MOVED_TO. A move lacks the end that is none of the changes. */
export type NameEvent<Name extends EntryName = EntryName> = { readonly inode: NamedInode } & (
  | { readonly event: 'create' | 'delete'; readonly at: Name }
  | { readonly event: 'move'; readonly from?: Name; readonly to?: Name }
);

/**
 * The events for some changes, in an order in which they could have happened: a name is free before another inode gets it,
 * unless a move replaces what it had. An inode that was made and is gone again gets both events.
 */
export function nameEventsOf<Change extends NameChange>(
  changes: readonly Change[],
): NameEvent<Change>[] {
  const events: NameEvent<Change>[] = [];
  /** What each name still has to lose. */
  const leaving = new Map<Change, NamedInode>();
  const sources = new Map<InodeNumber, Change>();
  const targets = new Map<InodeNumber, Change>();
  for (const change of changes) {
    const { before, after, made } = change;
    const passed = before === undefined && after === undefined ? made : undefined;
    if (passed !== undefined) events.push({ event: 'create', at: change, inode: passed });
    const left = before?.ino === after?.ino ? passed : before;
    if (left !== undefined) sources.set(left.ino, change);
    if (left !== undefined) leaving.set(change, left);
    if (after !== undefined && after.ino !== before?.ino) targets.set(after.ino, change);
  }
  const visited = new Set<Change>();
  const visit = (change: Change): void => {
    if (visited.has(change)) return;
    visited.add(change);
    const { before, after, wentTo, cameFrom } = change;
    const old = leaving.get(change);
    const target = old && targets.get(old.ino);
    if (target !== undefined) visit(target);
    const arrives = after !== undefined && after.ino !== before?.ino;
    const source = arrives ? sources.get(after.ino) : undefined;
    const isMovedIn = arrives && (source !== undefined || cameFrom !== undefined);
    if (old !== undefined && leaving.delete(change)) {
      if (wentTo !== undefined) events.push({ event: 'move', from: change, inode: old });
      else if (!isMovedIn) events.push({ event: 'delete', at: change, inode: old });
    }
    if (!arrives) return;
    const from = source !== undefined && leaving.delete(source) ? { from: source } : {};
    const inode = after;
    events.push(
      isMovedIn
        ? { event: 'move', ...from, to: change, inode }
        : { event: 'create', at: change, inode },
    );
  };
  for (const change of changes) visit(change);
  return events;
}
