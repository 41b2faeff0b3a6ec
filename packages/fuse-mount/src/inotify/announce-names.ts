/** Raises the events of names. */
import type { Attributes } from '@holdfast/protocol';
import { type NameChange, type NameEvent, nameEventsOf } from './name-events.ts';
import type { OpenWriters } from './open-writers.ts';
import type { ReplayedName, ReplayRound } from './replay.ts';
import { keyOf, type PendingName, type WatchedFiles } from './watched-files.ts';

/** While more names than this are pending, those that were made and removed again, and that nobody has seen, get no events. */
const BEHIND_NAMES = 1_024;

interface Change extends NameChange {
  readonly pending: PendingName;
  readonly after: Attributes | undefined;
}

/** What {@link NameAnnouncer} works with. */
export interface NameAnnouncerParts {
  readonly files: WatchedFiles;
  readonly replay: ReplayRound;
  readonly writers: OpenWriters;
  /** What the pending names lead to now, and those to which they were moved, by {@link keyOf}. */
  readonly present: ReadonlyMap<string, Attributes | undefined>;
}

/**
 * The kernel raises these events only for a name that it takes to be in its old state. So the replayer is shown that state, with a
 * stand-in for the inode, and the kernel drops what it had under the name. That must not be in use.
 */
export class NameAnnouncer {
  readonly #parts: NameAnnouncerParts;
  readonly #files: WatchedFiles;
  readonly #replay: ReplayRound;

  constructor(parts: NameAnnouncerParts) {
    this.#parts = parts;
    this.#files = parts.files;
    this.#replay = parts.replay;
  }

  /** Announces some pending names, and settles them. */
  async announce(names: readonly PendingName[]): Promise<void> {
    const changes = names.map((name) => this.#changeOf(name));
    for (const event of nameEventsOf(changes)) await this.#raise(event);
    for (const change of changes) {
      const { pending, before, after, made } = change;
      const early = this.#files.earlyAt(change);
      // A program has seen it in a state that has passed.
      const wasSeen = early !== undefined && early.unknown === undefined;
      if (wasSeen && before?.ino === after?.ino && (after ?? made) === after) this.#instead(change);
      await this.#restore(change);
      this.#files.settle(pending, after);
    }
  }

  #changeOf(pending: PendingName): Change {
    const files = this.#files;
    const { parent, name, wentTo, cameFrom, left } = pending;
    const isListed = files.isListed(parent);
    const isSkipped =
      files.pendingNames.size > BEHIND_NAMES && files.earlyAt(pending) === undefined;
    const made = isListed && !isSkipped ? pending.made : undefined;
    const after = isListed ? this.#parts.present.get(keyOf(pending)) : undefined;
    const before = isListed ? files.entryAt(pending) : left;
    return { pending, parent, name, before, after, made, wentTo, cameFrom };
  }

  async #raise(event: NameEvent<Change>): Promise<void> {
    const isDirectory = event.inode.kind === 'directory';
    const standIn = isDirectory ? 'directory' : 'file';
    if (event.event !== 'move') {
      const isMade = event.event === 'create';
      const role = await this.#roleOf(event.at, isMade ? 'absent' : standIn);
      if (isMade && (await this.#writeWhole(event.at, role))) return;
      if (!(await this.#replay.call({ call: isMade ? 'make' : 'remove', isDirectory }, role)))
        this.#instead(event.at);
      return;
    }
    if (isDirectory && (await this.#moveDirectory(event))) return;
    const [from, to] = [event.from, event.to].map((end) =>
      end !== undefined && this.#files.isListed(end.parent) ? end : undefined,
    );
    const move = async (source?: Change, target?: Change): Promise<boolean> =>
      this.#replay.call(
        { call: 'move' },
        source ? await this.#roleOf(source, standIn, isDirectory) : onStage('from', standIn),
        target ? await this.#roleOf(target, 'absent', isDirectory) : onStage('to', 'absent'),
      );
    if (from !== undefined && to !== undefined && (await move(from, to))) return;
    if (from !== undefined && !(await move(from, undefined))) this.#instead(from);
    if (to !== undefined && !(await move(undefined, to))) this.#instead(to);
  }

  /** Raises all events of a new file that is closed already, as most are in a burst. Resolves to false for any other. */
  async #writeWhole(at: Change, role: ReplayedName): Promise<boolean> {
    const { pendingInodes, watches } = this.#files;
    const file = at.after?.kind === 'file' && at.after.nlink === 1 ? at.after : undefined;
    const events = file && !watches.has(file.ino) ? pendingInodes.get(file.ino)?.events : undefined;
    if (events === undefined || !events.has('modify') || !events.has('close')) return false;
    if (!(await this.#replay.call({ call: 'write' }, role))) return false;
    events.delete('modify');
    // A lookup meanwhile drops the stand-in's name, and IN_EXCL_UNLINK then hides its close.
    if (this.#files.earlyAt(at) === undefined) events.delete('close');
    return true;
  }

  /** Moves a directory that the kernel still has under its old name, with all that is mounted or at work below it. */
  async #moveDirectory({
    from,
    to: end,
    inode,
  }: NameEvent<Change> & { event: 'move' }): Promise<boolean> {
    const to = end ?? from?.wentTo;
    if (from === undefined || to === undefined) return false;
    if (this.#parts.present.get(keyOf(to))?.ino !== inode.ino) return false;
    const { movedDirectories } = this.#replay;
    const shown = this.#replay.node(inode.ino);
    const [old, next] = [this.#replay.name(from), this.#replay.name(to)];
    const mayMove = (): boolean =>
      movedDirectories.placeOf(shown, old) === 'here' &&
      [from, end].every((one) => !one?.pending.isSuperseded) &&
      this.#files.earlyAt(to)?.isHeld !== true;
    if (!mayMove()) return false;
    const isMoved = await this.#replay.call(
      { call: 'move' },
      { at: from, show: () => (mayMove() ? shown : 'refused') },
      { at: to, show: () => (mayMove() ? 'absent' : 'refused') },
    );
    if (isMoved) movedDirectories.renamed(old, next, { isExchange: false });
    return isMoved;
  }

  /** A name for which the replayer is shown something else than the kernel may have. */
  async #roleOf(
    change: Change,
    shown: 'absent' | 'file' | 'directory',
    isMoved = false,
  ): Promise<ReplayedName> {
    const files = this.#files;
    const isUnknown = files.earlyAt(change)?.unknown !== undefined;
    // What was mounted through a new name is known from its lookups. A directory also brings its mounts along.
    const isMounted = (isUnknown || isMoved) && (await this.#replay.isMounted(change.name));
    const show = (): ReturnType<ReplayedName['show']> => {
      const early = files.earlyAt(change);
      if (change.pending.isSuperseded || isMounted || early?.isHeld) return 'refused';
      const mayBeOpen = early?.inode !== undefined && early.unknown !== 'moved';
      return mayBeOpen && this.#replay.isOpen(early.inode.ino) ? 'busy' : shown;
    };
    return { at: change, show };
  }

  /** For an event that cannot be raised: those of a change in place, which need no name to be dropped. */
  #instead({ pending, parent, after }: Change): void {
    if (pending.isSuperseded) return;
    this.#files.pendingEvent(after ?? { ino: parent, kind: 'directory' }, 'attributes');
    if (after?.kind !== 'file') return;
    this.#files.pendingEvent(after, 'modify');
    if (!this.#parts.writers.has(after.ino)) this.#files.pendingEvent(after, 'close');
  }

  /** Gives a directory its name back if the kernel had it. A program that works there would not find its path otherwise. */
  async #restore({ pending: at, after }: Change): Promise<void> {
    if (after?.kind !== 'directory') return;
    const { movedDirectories } = this.#replay;
    const directory = this.#replay.node(after.ino);
    const wasHere = (): boolean =>
      this.#files.earlyAt(at)?.inode?.ino === after.ino &&
      ['here', 'here-too'].includes(movedDirectories.placeOf(directory, this.#replay.name(at)));
    if (wasHere())
      await this.#replay.call(
        { call: 'find' },
        { at, show: () => (wasHere() ? directory : 'refused') },
      );
  }
}

function onStage(name: string, shown: 'absent' | 'file' | 'directory'): ReplayedName {
  return { at: { name }, show: () => shown };
}
