/** Reports which host uses which shared memory file. The locks decide that: operations/locks.ts. */
import {
  type InodeNumber,
  nameText,
  type SharedMemoryUse,
  type SharedMemoryView,
  type ViewAnswers,
} from '@holdfast/protocol';
import type { Context } from '../context.ts';
import { inodeKey, parseKey, shardKindRange } from '../format/keys.ts';
import { INODE } from '../format/records.ts';
import { pathOf } from '../namespace/listing.ts';
import { lockOfOtherSession } from '../operations/locks.ts';
import { entriesOf } from '../state/range-scans.ts';
import type { StateSource } from '../state/state.ts';
import { openAmong } from './single-host.ts';

/** The most files in one response. Finding each path costs a scan of its directories. */
const FILES_MAX = 32;

/** The shared memory files of a volume that other sessions than the caller's are using. */
export async function sharedMemoryUses(
  state: StateSource,
  context: Context,
  view: SharedMemoryView,
): Promise<ViewAnswers['shared-memory']> {
  const files: SharedMemoryUse[] = [];
  for await (const ino of view.ino === undefined ? lockedInodes(state, context) : [view.ino]) {
    const now = { ...context, transaction: context.transaction.fresh() };
    if (now.transaction.read(INODE, inodeKey(now.volume, ino))?.isSharedMemory !== true) continue;
    const lock = lockOfOtherSession(now, ino);
    const [user] = lock === undefined ? [] : openAmong(now.transaction, [lock.holder]);
    if (user === undefined) continue;
    const path = await pathOf(state, now, ino);
    files.push({ path: path === undefined ? `inode ${ino}` : nameText(path), host: user.host });
    if (files.length === FILES_MAX) break;
  }
  return { files };
}

async function* lockedInodes(state: StateSource, { volume }: Context): AsyncGenerator<InodeNumber> {
  for await (const [key] of entriesOf(state, shardKindRange('locks', volume)))
    yield parseKey(key).ino as InodeNumber;
}
