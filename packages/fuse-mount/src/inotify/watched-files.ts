/** What the watchers of one volume have been told, and what they have yet to hear. It does no I/O. */
import type { Attributes, EntryName, InodeChange, InodeNumber } from '@holdfast/protocol';
import type { NamedInode } from './name-events.ts';

/** Of a file that is renamed again and again, its first names and the last one are remembered. */
const LEFT_NAMES_MAX = 16;

/** An inode that a program on this host watches. */
export interface Watch {
  readonly ino: InodeNumber;
  /** Earlier changes are not for this watch. Milliseconds of a monotonic clock. */
  readonly sinceMs: number;
  /** The changes since then are yet to be read. */
  isNew: boolean;
  attributes?: Attributes | undefined;
  /** Of a directory, once it is listed. */
  entries?: Map<string, ToldEntry>;
  /** Until then, what programs on this host have made of its names. */
  changedWhileListed?: Map<string, NamedInode | undefined> | undefined;
  /** How many of its names are pending. */
  pendingNames: number;
  /** Of a file: the names that other hosts have taken from it, and that the kernel may still have. By {@link keyOf}. */
  leftNames?: Map<string, EntryName>;
}

/** A name that watchers know of. */
export interface ToldEntry extends EntryName, NamedInode {
  /** Microseconds since the epoch, when they last heard of it. */
  changedUs: number;
}

/** What programs may have found under a name before its event. The kernel then has that name already. */
export interface EarlyName extends EntryName {
  readonly inode: NamedInode | undefined;
  /** One of them may have mounted something on it, or keep it otherwise than by an open file. */
  readonly isHeld: boolean;
  /** It is older than the watch's listing, so nobody knows who has found it. 'moved': its inode was in use before. */
  readonly unknown?: 'new' | 'moved';
}

/** A name that other hosts have touched. See NameChange. */
export interface PendingName extends EntryName {
  made?: NamedInode | undefined;
  wentTo?: EntryName | undefined;
  cameFrom?: EntryName | undefined;
  /** In a directory that nobody watches: the watched directory that had this name. */
  left?: NamedInode;
  /** What was known of it when the round that takes it began. Its peek shows something at least as new. */
  outdated?: EarlyName | undefined;
  /** A program on this host has changed it since, and the kernel has told watchers by itself. */
  isSuperseded?: true;
}

/** An event of an inode. The last three are only for a watch of the inode itself. */
export type InodeEvent = 'modify' | 'attributes' | 'close' | 'links' | 'move' | 'remove';

/** An inode with events to come. */
export interface PendingInode extends NamedInode {
  readonly events: Set<InodeEvent>;
}

/** Says whether a change is news to a watch. */
export type IsNews = (watch: Watch) => boolean;

/** The only owner of that state. */
export class WatchedFiles {
  readonly watches = new Map<InodeNumber, Watch>();
  /** Oldest first, as the next. */
  readonly pendingNames = new Map<string, PendingName>();
  readonly pendingInodes = new Map<InodeNumber, PendingInode>();
  readonly #entriesOf = new Map<InodeNumber, ToldEntry[]>();
  readonly #early = new Map<string, EarlyName>();
  /** Inodes that have got a pending name. */
  readonly #arriving = new Set<InodeNumber>();

  /** Stops watching an inode. Its pending names stay until they are settled. */
  unwatch(ino: InodeNumber): void {
    for (const entry of this.watches.get(ino)?.entries?.values() ?? []) this.told(entry, undefined);
    this.watches.delete(ino);
  }

  /** Whether watchers get the events of a directory's names. */
  isListed(directory: InodeNumber): boolean {
    return this.watches.get(directory)?.entries !== undefined;
  }

  /** What watchers were last told of a name. */
  entryAt({ parent, name }: EntryName): ToldEntry | undefined {
    return this.watches.get(parent)?.entries?.get(name);
  }

  /** The names under which they know an inode. */
  entriesOf(ino: InodeNumber): readonly ToldEntry[] {
    return this.#entriesOf.get(ino) ?? [];
  }

  /** See {@link EarlyName}. */
  earlyAt(at: EntryName): EarlyName | undefined {
    return this.#early.size === 0 ? undefined : this.#early.get(keyOf(at));
  }

  /** Whether an inode's events must wait for that of a name. */
  isArriving(ino: InodeNumber): boolean {
    return this.#arriving.has(ino);
  }

  /** Records what watchers know of a name from now on. */
  told({ parent, name }: EntryName, inode: (NamedInode & { ctimeNs?: bigint }) | undefined): void {
    const entries = this.watches.get(parent)?.entries;
    if (entries === undefined) return;
    const old = entries.get(name);
    if (old !== undefined) {
      entries.delete(name);
      const others = this.entriesOf(old.ino).filter((entry) => entry !== old);
      if (others.length > 0) this.#entriesOf.set(old.ino, others);
      else this.#entriesOf.delete(old.ino);
    }
    if (inode === undefined) return;
    const { ino, kind, ctimeNs = 0n } = inode;
    const entry = { parent, name, ino, kind, changedUs: microseconds(ctimeNs) };
    entries.set(name, entry);
    const all = this.#entriesOf.get(ino);
    if (all === undefined) this.#entriesOf.set(ino, [entry]);
    else all.push(entry);
  }

  /** Whether a program that finds this under a name is ahead of the name's event. */
  isEarly(at: EntryName, inode: NamedInode | undefined): boolean {
    const watch = this.watches.get(at.parent);
    if (watch?.entries === undefined || watch.isNew) return false;
    return watch.entries.get(at.name)?.ino !== inode?.ino || this.earlyAt(at) !== undefined;
  }

  /** Records such a find. */
  foundEarly({ parent, name }: EntryName, inode: NamedInode | undefined, isHeld: boolean): void {
    const known = this.earlyAt({ parent, name });
    const same = known?.inode?.ino === inode?.ino ? known : undefined;
    const early = { ...same, parent, name, inode, isHeld: isHeld || same?.isHeld === true };
    this.#early.set(keyOf(early), early);
  }

  /** Makes the names pending that programs have found early. Call it before reading the changes that explain them. */
  includeEarly(): void {
    for (const early of this.#early.values()) this.pendingName(early);
  }

  /** Records what a program on this host has made of a name. */
  changedHere(at: EntryName, inode: NamedInode | undefined): void {
    const watch = this.watches.get(at.parent);
    if (watch !== undefined && watch.entries === undefined) {
      watch.changedWhileListed ??= new Map();
      watch.changedWhileListed.set(at.name, inode);
    }
    this.told(at, inode);
    const key = keyOf(at);
    this.#early.delete(key);
    const pending = this.pendingNames.get(key);
    if (pending === undefined) return;
    pending.isSuperseded = true;
    this.#remove(pending);
  }

  /** Takes in a change of another host. Returns whether it is news to a watch of its inode, or of one of its names. */
  changed(change: InodeChange, isNews: IsNews): boolean {
    const { ino, kind } = change;
    const inode = { ino, kind };
    const isNewsTo = (watched: InodeNumber): boolean => {
      const watch = this.watches.get(watched);
      return watch !== undefined && isNews(watch);
    };
    const nameAt = (at: EntryName, was?: NamedInode): PendingName | undefined =>
      isNewsTo(at.parent) ? this.#touched(at, was, change) : undefined;
    if (change.what === 'remove' || change.what === 'rename') this.#left(inode, change.at);
    switch (change.what) {
      case 'create':
      case 'link':
        if (change.what === 'link' && isNewsTo(ino)) this.pendingEvent(inode, 'links');
        return this.#arrived(nameAt(change.at), inode, undefined);
      case 'remove':
        if (isNewsTo(ino)) this.pendingEvent(inode, 'remove');
        return nameAt(change.at, inode) !== undefined;
      case 'rename': {
        const isWatched = isNewsTo(ino);
        if (isWatched && kind !== 'directory') this.pendingEvent(inode, 'move');
        let source = nameAt(change.at, inode);
        if (isWatched && kind === 'directory' && !this.isListed(change.at.parent))
          source = Object.assign(this.pendingName(change.at), { left: inode });
        if (
          source !== undefined &&
          ino === (source.left ?? this.entryAt(source) ?? source.made)?.ino
        )
          source.wentTo = change.to;
        return this.#arrived(nameAt(change.to), inode, change.at);
      }
      default: {
        const isNamed = this.entriesOf(ino).some(({ parent }) => isNewsTo(parent));
        if (!isNamed && !isNewsTo(ino) && !this.#arriving.has(ino)) return false;
        this.pendingEvent(inode, change.what === 'attributes' ? 'attributes' : 'modify');
        return true;
      }
    }
  }

  #left({ ino, kind }: NamedInode, at: EntryName): void {
    const watch = this.watches.get(ino);
    if (watch === undefined || kind === 'directory') return;
    watch.leftNames ??= new Map();
    if (watch.leftNames.size >= LEFT_NAMES_MAX)
      watch.leftNames.delete(Array.from(watch.leftNames.keys()).at(-1) as string);
    watch.leftNames.set(keyOf(at), at);
  }

  /** The pending name for a change. A new watch's listing already shows the change, so the name goes back to what it `was`. */
  #touched(
    at: EntryName,
    was: NamedInode | undefined,
    change: InodeChange,
  ): PendingName | undefined {
    if (!this.isListed(at.parent)) return undefined;
    if (this.watches.get(at.parent)?.isNew === true && !this.pendingNames.has(keyOf(at))) {
      const isMoved = change.what === 'rename' && !this.#arriving.has(change.ino);
      this.rewind(at, was, isMoved ? 'moved' : 'new');
    }
    return this.pendingName(at);
  }

  /** Takes a name of a new watch back to what watchers knew before its listing. */
  rewind({ parent, name }: EntryName, was: NamedInode | undefined, unknown: 'new' | 'moved'): void {
    const early = { parent, name, inode: this.entryAt({ parent, name }), isHeld: false, unknown };
    this.#early.set(keyOf(early), early);
    this.told(early, was);
  }

  #arrived(name: PendingName | undefined, inode: NamedInode, from: EntryName | undefined): boolean {
    if (name === undefined) return false;
    this.arriving(name, inode, from);
    if (from !== undefined) return true;
    name.made = inode;
    if (this.entryAt(name) === undefined) name.wentTo = undefined;
    return true;
  }

  /** Records which inode a pending name has got, and by a rename from where. */
  arriving(name: PendingName, { ino }: NamedInode, from: EntryName | undefined): void {
    name.cameFrom = from;
    this.#arriving.add(ino);
  }

  /** Makes a name pending, unless it is. */
  pendingName({ parent, name }: EntryName): PendingName {
    return this.pendingNames.getOrInsertComputed(keyOf({ parent, name }), () => {
      const watch = this.watches.get(parent);
      if (watch !== undefined) watch.pendingNames += 1;
      return { parent, name };
    });
  }

  /** Adds an event to those of an inode. */
  pendingEvent({ ino, kind }: NamedInode, event: InodeEvent): void {
    const pending = this.pendingInodes.getOrInsertComputed(ino, () => ({
      ino,
      kind,
      events: new Set(),
    }));
    pending.events.add(event);
  }

  /** The oldest `count` pending names, each with the other ends of its renames. */
  nextNames(count: number): PendingName[] {
    const oldest = this.pendingNames.values().take(count).toArray();
    const ends = oldest.flatMap(({ wentTo, cameFrom }) => [wentTo, cameFrom]);
    const others = ends.flatMap((end) => (end && this.pendingNames.get(keyOf(end))) ?? []);
    const names = [...new Set([...oldest, ...others])];
    for (const name of names) name.outdated = this.earlyAt(name);
    return names;
  }

  /** Ends a pending name: watchers know now that it leads to `inode`. */
  settle(name: PendingName, inode: Attributes | undefined): void {
    if (name.isSuperseded) return;
    this.told(name, inode);
    const early = this.earlyAt(name);
    const isExplained = early === name.outdated || early?.inode?.ino === inode?.ino;
    if (isExplained) this.#early.delete(keyOf(name));
    for (const gone of [inode, name.made]) if (gone !== undefined) this.#arriving.delete(gone.ino);
    this.#remove(name);
  }

  #remove(name: PendingName): void {
    this.pendingNames.delete(keyOf(name));
    const watch = this.watches.get(name.parent);
    if (watch !== undefined) watch.pendingNames = Math.max(0, watch.pendingNames - 1);
    if (this.pendingNames.size === 0) this.#arriving.clear();
  }
}

/** A key that no other name has. */
export function keyOf({ parent, name }: EntryName): string {
  return `${parent}/${name}`;
}

/** Of nanoseconds. */
export function microseconds(ns: bigint): number {
  return Number(ns / 1000n);
}
