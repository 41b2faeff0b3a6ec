/** Reads names and attributes as they are committed, for a mount that watches them. */
import {
  type Attributes,
  type InodeNumber,
  LIMITS,
  type WatchAnswers,
  type WatchView,
} from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { inodeKey } from '../format/keys.ts';
import { INODE } from '../format/records.ts';
import type { StateSource } from '../state/state.ts';
import { findEntry } from './dentries.ts';
import { attributesOf } from './inodes.ts';
import { listEntries, pathOf } from './listing.ts';

type Answer = WatchAnswers[WatchView['view']];

/** Answers a {@link WatchView}. Of those that the leader answers from its memory, it only says that nothing is known. */
export async function answerWatcher(
  state: StateSource,
  context: Context,
  view: WatchView,
): Promise<Answer> {
  switch (view.view) {
    case 'changes':
      return { changes: [], position: 0, end: true, forgotten: { position: 0, ageMs: 0 } };
    case 'open-for-writing':
      return { inos: [], position: 0 };
    case 'peek':
      return {
        names: view.names.map((name) => attributesAt(context, findEntry(context, name)?.ino)),
        inos: view.inos.map((ino) => attributesAt(context, ino)),
      };
    case 'peek-directory': {
      const page = { ino: view.directory, after: view.after, count: LIMITS.directoryEntriesMax };
      return listEntries(state, context, { view: 'read-directory', ...page });
    }
    case 'peek-path': {
      const isNamed = (attributesAt(context, view.directory)?.nlink ?? 0) > 0;
      const path = isNamed ? await pathOf(state, context, view.directory) : undefined;
      return path === undefined ? {} : { path };
    }
  }
}

function attributesAt(
  { transaction, volume }: Context,
  ino: InodeNumber | undefined,
): Attributes | null {
  if (ino === undefined) return null;
  const record = transaction.read(INODE, inodeKey(volume, ino));
  return record === undefined ? null : attributesOf({ ino, record });
}
