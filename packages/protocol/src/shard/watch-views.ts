/**
 * The queries by which a mount follows what other hosts do to watched files: docs/internals/inotify.md. None of them recalls a
 * delegation, so they show what is committed, and must never answer a program's call. Since feature level 4.
 */
import type { Attributes, FileKind } from '../file-system/attributes.ts';
import type { InodeNumber, SessionId } from '../ids.ts';

/** The most changes, names or inodes in one query or answer. */
export const WATCH_ITEMS_MAX = 1_024;

/** Milliseconds for which a leader counts a volume as watched after a query for its changes, and a writer after the notice. */
export const WATCHED_MS = 15_000;

/** Milliseconds between a volume's notices 'changed'. */
export const CHANGED_NOTICE_MS = 500;

/** A name in a directory. */
export interface EntryName {
  readonly parent: InodeNumber;
  readonly name: string;
}

/** What a command did to one inode. */
export type InodeChange = { readonly ino: InodeNumber; readonly kind: FileKind } & (
  | { readonly what: 'create' | 'link' | 'remove'; readonly at: EntryName }
  | { readonly what: 'rename'; readonly at: EntryName; readonly to: EntryName }
  /** 'modified-time': nothing but that time was set, which inotify(7) reports like a write. */
  | { readonly what: 'write' | 'modified-time' | 'attributes' }
);

/** A point in a shard's history of changes. */
export interface ChangePoint {
  /** Grows along the log, and is the same on every replica. */
  readonly position: number;
  /** Milliseconds from then until the answer. */
  readonly ageMs: number;
}

/** A change that another session has committed. */
export interface CommittedChange extends ChangePoint {
  readonly session: SessionId;
  readonly change: InodeChange;
}

/** The queries. */
export type WatchView =
  /**
   * Other sessions' changes that follow the position `after` or are at most `withinMs` old. With `waits`, an answer that would
   * be empty takes up to LIMITS.lockWaitMs, and any other has only the first change.
   */
  | {
      readonly view: 'changes';
      readonly after?: number;
      readonly withinMs?: number;
      readonly waits?: boolean;
    }
  /** Those of these files that a session has open for writing. */
  | {
      readonly view: 'open-for-writing';
      readonly writer: SessionId;
      readonly inos: readonly InodeNumber[];
    }
  | {
      readonly view: 'peek';
      readonly names: readonly EntryName[];
      readonly inos: readonly InodeNumber[];
    }
  /** As 'read-directory'. */
  | { readonly view: 'peek-directory'; readonly directory: InodeNumber; readonly after: number }
  | { readonly view: 'peek-path'; readonly directory: InodeNumber };

/** Their answers. */
export interface WatchAnswers {
  changes: {
    readonly changes: readonly CommittedChange[];
    /** Where to go on. */
    readonly position: number;
    readonly end: boolean;
    /** Changes up to here may be missing. */
    readonly forgotten: ChangePoint & { readonly isRollback?: true };
  };
  /** The others were closed after all their changes up to `position`. */
  'open-for-writing': { readonly inos: readonly InodeNumber[]; readonly position: number };
  /** In the order of the query; null for what does not exist. */
  peek: {
    readonly names: readonly (Attributes | null)[];
    readonly inos: readonly (Attributes | null)[];
  };
  'peek-directory': {
    readonly entries: readonly {
      readonly name: string;
      readonly cookie: number;
      readonly attributes: Attributes;
    }[];
    readonly end: boolean;
  };
  /** Relative to the volume's root. Absent if the directory was removed, or lies below a very large one. */
  'peek-path': { readonly path?: string };
}

const NAMES: ReadonlySet<string> = new Set<WatchView['view']>([
  'changes',
  'open-for-writing',
  'peek',
  'peek-directory',
  'peek-path',
]);

/** Whether a query is one of these. */
export function isWatchView(view: { readonly view: string }): view is WatchView {
  return NAMES.has(view.view);
}
