/** Raises the events of inodes, for the watchers of their directories and for their own. */
import type { Attributes } from '@holdfast/protocol';
import type { ReplayedName, ReplayRound } from './replay.ts';
import {
  microseconds,
  type PendingInode,
  type ToldEntry,
  type Watch,
  type WatchedFiles,
} from './watched-files.ts';

/** In the order of a program that writes a file and sets its times. */
const CALLS = ['modify', 'attributes', 'close'] as const;

/** Announces an inode's pending events, unless they have to wait for those of names. `now` is undefined if it is gone. */
export async function announceInode(
  files: WatchedFiles,
  replay: ReplayRound,
  pending: PendingInode,
  now: Attributes | undefined,
): Promise<void> {
  const { ino, events } = pending;
  const watch = files.watches.get(ino);
  const isRemoved = now === undefined || now.nlink === 0;
  const mustWait = files.isArriving(ino) || (isRemoved && (watch?.pendingNames ?? 0) > 0);
  if (!mustWait && !isRemoved) await changed(files, replay, pending, now);
  // After a removal on this host, the kernel ends the watch by itself.
  else if (!mustWait && watch !== undefined && events.has('remove'))
    await remove(files, replay, watch, pending);
  files.pendingInodes.delete(ino);
  if (mustWait) files.pendingInodes.set(ino, pending);
}

async function changed(
  files: WatchedFiles,
  replay: ReplayRound,
  { ino, kind, events }: PendingInode,
  now: Attributes,
): Promise<void> {
  const watch = files.watches.get(ino);
  const entries = [...files.entriesOf(ino)];
  for (const call of CALLS.filter((one) => events.has(one))) {
    if (call === 'close' && kind !== 'file') continue;
    let isRaised = false;
    for (const entry of entries)
      isRaised =
        (await replay.call({ call }, await roleOf(files, replay, entry, now, call))) || isRaised;
    if (!isRaised && watch !== undefined) await replay.call({ call }, ownRole(replay, now));
  }
  for (const entry of entries) entry.changedUs = microseconds(now.ctimeNs);
  if (watch === undefined) return;
  watch.attributes = now;
  const own = ownRole(replay, now);
  if (events.has('links') || events.has('remove')) await replay.call({ call: 'attributes' }, own);
  if (events.has('move'))
    await replay.call({ call: 'move' }, own, { at: { name: 'to' }, show: () => 'absent' });
}

/** The inode itself under one of its names, so that whatever the kernel has there stays. */
async function roleOf(
  files: WatchedFiles,
  replay: ReplayRound,
  entry: ToldEntry,
  now: Attributes,
  call: (typeof CALLS)[number],
): Promise<ReplayedName> {
  const node = replay.node(now.ino);
  // Nobody can execute a file while the replayer has it open for writing. So a stand-in is opened, where the name may be dropped.
  const mayRun = call === 'close' && (now.mode & 0o111) !== 0 && !files.watches.has(now.ino);
  const isSpared = mayRun && !(await replay.isMounted(entry.name));
  const show = (): ReturnType<ReplayedName['show']> => {
    const early = files.earlyAt(entry);
    const isCurrent = files.entryAt(entry)?.ino === now.ino;
    if (!isCurrent || (early !== undefined && early.inode?.ino !== now.ino)) return 'refused';
    if (now.kind !== 'directory') return isSpared && !replay.isOpen(now.ino) ? 'file' : node;
    // The kernel would move it back from a newer name.
    if (replay.movedDirectories.placeOf(node, replay.name(entry)) === 'elsewhere') return 'refused';
    replay.movedDirectories.told(replay.name(entry), { node, attributes: now, validMs: 0 });
    return node;
  };
  return { at: entry, show };
}

/** A watched inode where no other watcher hears of it. A file gets a second name on the stage, which a directory cannot. */
function ownRole(replay: ReplayRound, { ino, kind }: Attributes): ReplayedName {
  const at = kind === 'directory' ? { parent: ino, name: '.' } : { name: 'from' };
  return { at, show: () => replay.node(ino) };
}

/** Raises IN_DELETE_SELF, with which the kernel ends the watch. */
async function remove(
  files: WatchedFiles,
  replay: ReplayRound,
  watch: Watch,
  pending: PendingInode,
): Promise<void> {
  if (pending.kind !== 'directory') await dropOtherNames(files, replay, watch);
  if (watch.attributes !== undefined) replay.learn(watch.attributes);
  replay.learnRemoved(pending);
  const role = { at: { name: 'removed' }, show: () => replay.node(watch.ino) };
  await replay.call({ call: 'remove', isDirectory: pending.kind === 'directory' }, role);
}

/**
 * Some kernels, such as Debian's 6.1, raise that event only when the inode has no other name in their cache (`dentry_unlink_inode`).
 * A lookup makes them drop one that is no longer true. Names in watched directories have gone with their own events.
 */
async function dropOtherNames(
  files: WatchedFiles,
  replay: ReplayRound,
  watch: Watch,
): Promise<void> {
  for (const name of ['from', 'to'])
    await replay.call({ call: 'find' }, { at: { name }, show: () => 'absent' });
  for (const at of watch.leftNames?.values() ?? [])
    if (!files.isListed(at.parent) && !(await replay.isMounted(at.name)))
      await replay.call({ call: 'find' }, { at, show: () => undefined });
}
