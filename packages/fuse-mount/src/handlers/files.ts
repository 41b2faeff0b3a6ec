/** Operations on open files: open, flush, sync, release. Reads and writes are in contents.ts. */
import {
  HoldfastError,
  isMadeByServer,
  LIMITS,
  type NodeReference,
  type Opened,
  type RequestContext,
} from '@holdfast/protocol';
import type { OpenFile } from '../inodes/handles.ts';
import { encodeCreated, encodeOffset, encodeOpen } from '../kernel/encode.ts';
import { OPEN_FLAG, OPEN_REPLY, RELEASE_FLOCK_UNLOCK, SEEK } from '../kernel/flags.ts';
import { type ByteSpan, NO_BYTES, WHOLE_FILE } from '../page-cache/write-order.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { createOrFind } from './create-or-find.ts';
import { done, type HandlerTable, kept, type MountState, modesOf } from './handler.ts';
import { keepUntilClosed } from './locks.ts';

type Files = 'open' | 'create' | 'tmpfile' | 'flush' | 'fsync' | 'release' | 'lseek';

/** Handlers of open files. */
export const FILE_HANDLERS: HandlerTable<Files> = {
  open: async ({ openFlags, killPrivileges }, request, state) => {
    const { handles, mappedPages } = state;
    const handle = request.requestId;
    // The request may be a resend of an open that was executed and journalled, but never answered.
    if (handles.get(handle) === undefined) {
      const write = isForWriting(openFlags);
      const truncate = (openFlags & OPEN_FLAG.truncate) !== 0;
      const age = handles.age(request.node.volume);
      const options = { openFlags, write, truncate, killPrivileges };
      const { pages, size } = await open(request.node, options, request, state);
      const way = wayOf(pages, openFlags, request, state);
      handles.opened(handle, { node: request.node, write, age, ...way });
      noteSize(request.node, size, state);
    }
    if (state.lockOwners.isRegion(request.node)) await keepRegion(handle, request, state);
    try {
      await mappedPages.refresh(request.node);
    } catch (error) {
      // The kernel sends no RELEASE for an open that has failed.
      await close(handle, state);
      throw error;
    }
    if (handles.isStale(handle)) return refuseStaleOpen(handle, state);
    return encodeOpen(handle, replyFlagsOf(handle, state));
  },

  create: async ({ name, mode, umask, openFlags, killPrivileges }, request, state) => {
    const { fileSystem, handles, invalidator } = state;
    const exclusive = (openFlags & OPEN_FLAG.exclusive) !== 0;
    const made = { kind: 'file', rdev: 0, target: '', exclusive } as const;
    const age = handles.age(request.node.volume);
    const wanted = { ...made, ...modesOf(mode, umask) };
    const options = await state.ownerRights.forNewFile(request, wanted, fileSystem);
    const unlessDropped = invalidator.watchDrops();
    let answer = await createOrFind({ name, openFlags }, options, request, fileSystem);
    const handle = request.requestId;
    if (handles.get(handle) === undefined) {
      const write = isForWriting(openFlags);
      const truncate = !answer.created && (openFlags & OPEN_FLAG.truncate) !== 0;
      const options = { openFlags, write, truncate, killPrivileges };
      const { pages } = await open(answer.node, options, request.secondStep(), state);
      const way = wayOf(pages, openFlags, request, state);
      handles.opened(handle, { node: answer.node, write, age, ...way });
      if (answer.created) noteSize(answer.node, 0, state);
    }
    state.lockOwners.named(answer.node, name);
    if (state.lockOwners.isRegion(answer.node)) await keepRegion(handle, request, state);
    // With O_EXCL a second try would find this very file, and a lock file would stay with nobody to remove it.
    if (handles.isStale(handle) && !exclusive) return refuseStaleOpen(handle, state);
    answer = unlessDropped(answer);
    if (answer.created) state.ownerRights.settled(answer, request);
    if (isMadeByServer(name))
      state.onServerFile({ directory: request.node, name, pid: request.pid });
    state.movedDirectories.told({ parent: request.node, name }, answer);
    state.watches?.changedHere({ parent: request.node, name }, answer.attributes);
    invalidator.nameAnswered(request, name, answer);
    const generation = handles.generation(answer.node);
    const file = { generation, handle, openFlags: replyFlagsOf(handle, state) };
    const told = kept(answer, state);
    if ((openFlags & OPEN_FLAG.truncate) !== 0) handles.inodes.get(answer.node)?.size.told(0);
    return encodeCreated(told, file);
  },

  // The kernel itself refuses to link a file that was opened with O_EXCL.
  tmpfile: async ({ mode, umask, openFlags }, request, state) => {
    const { fileSystem, handles, invalidator, ownerRights } = state;
    const made = { kind: 'file', rdev: 0, target: '', exclusive: true, unnamed: true } as const;
    const age = handles.age(request.node.volume);
    const wanted = { ...made, ...modesOf(mode, umask) };
    const options = await ownerRights.forNewFile(request, wanted, fileSystem);
    const unlessDropped = invalidator.watchDrops();
    const created = await fileSystem.create(request.node, '', options, request);
    const { node } = created;
    const handle = request.requestId;
    if (handles.get(handle) === undefined) {
      const how = { openFlags, write: true, truncate: false, killPrivileges: false };
      const { pages } = await open(node, how, request.secondStep(), state);
      const way = wayOf(pages, openFlags, request, state);
      handles.opened(handle, { node, write: true, age, ...way });
    }
    if (handles.isStale(handle)) return refuseStaleOpen(handle, state);
    const answer = unlessDropped(created);
    ownerRights.settled(answer, request);
    invalidator.attributesAnswered(answer);
    const generation = handles.generation(node);
    const file = { generation, handle, openFlags: replyFlagsOf(handle, state) };
    return encodeCreated(kept(answer, state), file);
  },

  flush: async ({ handle, lockOwner: owner }, request, state) => {
    const { endedLocks, fileSystem, handles, lockOwners } = state;
    const { node } = request;
    if (lockOwners.mayHold(node, owner))
      await lockOwners.release(node, owner, () =>
        endedLocks.giveUp({ node, family: 'posix', owner }),
      );
    // Lost writes are reported only once, so a reader's close must not consume the writer's error.
    if (handles.get(handle)?.write !== false) await fileSystem.flush(node, request);
    return done();
  },

  fsync: async ({ dataOnly }, request, { fileSystem, grownFiles, mappedPages, slowDrops }) => {
    slowDrops.called(request.node);
    await fileSystem.sync(request.node, { dataOnly }, request);
    // This is for msync(2), whose own pages the kernel has already written back.
    if (mappedPages.mayHave(request.node)) await grownFiles.catchUp(request.node);
    await mappedPages.refresh(request.node);
    return done();
  },

  release: async ({ handle, releaseFlags }, { node }, state) => {
    const { endedLocks, handles, lockOwners } = state;
    if (handles.get(handle) === undefined) return done();
    state.freshEntries.forget(node); // a read or a write has made the kernel drop its attributes
    if ((releaseFlags & RELEASE_FLOCK_UNLOCK) !== 0 || lockOwners.mayHoldFlock(handle)) {
      await endedLocks.giveUp({ node, family: 'flock', owner: String(handle) });
    }
    // Release the locks of the open file itself, and those of a process whose FLUSH the kernel has skipped, as it does
    // when close(2) reports that pages of a mapping could not be written.
    for (const owner of lockOwners.endingWith(handle)) {
      await lockOwners.release(node, owner, () =>
        endedLocks.giveUp({ node, family: 'posix', owner }),
      );
    }
    if (lockOwners.mayKeep(handle))
      await endedLocks.giveUp({ node, family: 'open', owner: String(handle) });
    lockOwners.closed(handle);
    await close(handle, state);
    return done();
  },

  lseek: async ({ offset, whence }, request, { fileSystem, handles, mappedPages }) => {
    if (whence !== SEEK.data && whence !== SEEK.hole) {
      throw new HoldfastError('EINVAL', `lseek with whence ${whence}`);
    }
    if (offset > LIMITS.fileBytesMax) throw new HoldfastError('ENXIO');
    const { node } = request;
    // Otherwise the seek would skip bytes that were stored into a hole of a mapping.
    const inode = handles.inodes.get(node);
    if (inode?.mayHavePages && inode.isWritten) await mappedPages.writeBack(node);
    const kind = whence === SEEK.data ? 'data' : 'hole';
    return encodeOffset(await fileSystem.seek(node, offset, kind, request));
  },
};

/** Keeps a region of Berkeley DB for this host, if it was opened for writing. Throws EAGAIN while another host has it. */
async function keepRegion(
  handle: number,
  request: PendingRequest,
  state: MountState,
): Promise<void> {
  const file = state.handles.get(handle);
  if (file?.write !== true) return;
  try {
    await keepUntilClosed({ node: file.node, handle }, request, state);
  } catch (error) {
    // The kernel sends no RELEASE for an open that has failed. After an outage, the lock may have been granted.
    await state.endedLocks.giveUp({ node: file.node, family: 'open', owner: String(handle) });
    state.lockOwners.closed(handle);
    await close(handle, state);
    throw error;
  }
}

/** Why the kernel may read a file from its own pages, if it may. */
type PageUse = 'alone' | 'close-to-open' | 'none';

/** Opens a file, and resolves to its size if that is known. O_TRUNC is a change of its bytes like a write. */
async function open(
  node: NodeReference,
  how: { openFlags: number; write: boolean; truncate: boolean; killPrivileges: boolean },
  context: RequestContext,
  state: MountState,
): Promise<{ pages: PageUse; size: number | undefined }> {
  const { closeToOpen, fileSystem, handles, invalidator, writeOrder } = state;
  const { openFlags, ...options } = how;
  const act = (): Promise<Opened> => fileSystem.open(node, options, context);
  if (options.truncate) {
    let isCounted = false;
    const changed = (): ByteSpan => {
      isCounted = true;
      return passingTheCache(WHOLE_FILE, state);
    };
    try {
      await writeOrder.write(node, act, changed);
    } catch (error) {
      // Only the drop of pages has failed, and no RELEASE will come.
      if (isCounted) await fileSystem.release(node, { write: options.write });
      throw error;
    }
    if (options.killPrivileges) invalidator.privilegesDropped(node);
    closeToOpen.openedOtherwise(node);
    handles.inodes.get(node)?.size.told(0);
    return { pages: 'none', size: 0 };
  }
  const { isAlone, isCloseToOpen, size } = await act();
  // With each change of the file the kernel drops all of its pages: reads would cost more requests, not fewer.
  const isWritten = options.write || handles.inodes.get(node)?.isWritten;
  const mayUsePages = state.hasDirectIo && !isWritten && (openFlags & PAST_PAGES) === 0;
  if (mayUsePages && isCloseToOpen && (await checkPages(node, context, state)))
    return { pages: 'close-to-open', size };
  closeToOpen.openedOtherwise(node);
  return { pages: mayUsePages && isAlone ? 'alone' : 'none', size };
}

/** Records the size of a file at an open. The kernel has just checked its attributes, for the permissions. */
function noteSize(node: NodeReference, size: number | undefined, state: MountState): void {
  const inode = state.handles.inodes.ensure(node);
  if (size === undefined) return;
  inode.size.compare(size, inode.isWritten ? state.fileSystem.delegationEpochOf(node) : undefined);
}

/** Drops the outdated pages of a file that was just opened, and resolves to whether it may be read through the page cache. */
async function checkPages(
  node: NodeReference,
  context: RequestContext,
  { closeToOpen, fileSystem }: MountState,
): Promise<boolean> {
  try {
    const answer = await fileSystem.getAttributes(node, context);
    if (closeToOpen.hasOtherSize(answer)) return false;
    await closeToOpen.check(answer);
    return true;
  } catch (error) {
    // The kernel sends no RELEASE for an open that has failed.
    await fileSystem.release(node, { write: false });
    throw error;
  }
}

/** Counts a file as no longer open. */
async function close(handle: number, state: MountState): Promise<void> {
  const file = state.handles.get(handle);
  if (file === undefined) return;
  await state.fileSystem.release(file.node, { write: file.write });
  forgetOpen(handle, state);
}

/** Drops all that the mount keeps of a handle, and of its node if that was the last one. */
export function forgetOpen(handle: number, state: MountState): void {
  const dropped = state.handles.closed(handle);
  state.ringPositions.closed(handle);
  if (dropped === undefined) return;
  state.mappedPages.closed(dropped);
  state.readsIntoMappings.closed(dropped.node);
}

/** Fails an open whose handle became stale meanwhile. On ESTALE the kernel looks the name up again, and opens what it finds. */
async function refuseStaleOpen(handle: number, state: MountState): Promise<never> {
  await close(handle, state);
  throw new HoldfastError('ESTALE', 'the file has to be opened again');
}

/**
 * Open flags that bypass the page cache even if no other host changes the file: O_DIRECT asks for that, and programs that use
 * O_NOATIME read once and want to leave no trace.
 */
const PAST_PAGES = OPEN_FLAG.direct | OPEN_FLAG.noAccessTime;

/**
 * Decides whether an open file is buffered. With direct I/O, io_uring does not advance the file position. So programs that may
 * rely on that (see RingPositions, RingPollers) use the page cache, unless they ask for O_DIRECT or append: the kernel would split an append at a page
 * boundary, and another host's could come in between. Before Linux 6.6, every other file that could be mapped is buffered,
 * because mmap(2) would fail otherwise.
 */
function wayOf(
  pages: PageUse,
  openFlags: number,
  { pid }: RequestContext,
  { hasDirectIo, ringPollers, ringPositions }: MountState,
): Pick<OpenFile, 'isPaged' | 'isBuffered' | 'isCloseToOpen'> {
  const isPaged = pages === 'alone';
  if (pages === 'close-to-open') return { isPaged, isCloseToOpen: true };
  const mayBeMapped = (openFlags & OPEN_FLAG.accessMode) !== OPEN_FLAG.writeOnly;
  const appends = (openFlags & OPEN_FLAG.append) !== 0;
  if (mayBeMapped && !hasDirectIo && !appends) return { isPaged, isBuffered: true };
  if (!mayBeMapped && ringPositions.needsPageCache(openFlags, pid))
    return { isPaged, isBuffered: true };
  if (isPaged || (openFlags & (OPEN_FLAG.direct | OPEN_FLAG.append)) !== 0) return { isPaged };
  return ringPollers.has(pid) ? { isPaged, isBuffered: true } : { isPaged };
}

/** The flags of the open reply, which decide whether the kernel uses its page cache for the file. */
function replyFlagsOf(handle: number, { handles, mappedPages }: MountState): number {
  if (handles.isStale(handle)) return OPEN_REPLY.directIo;
  const file = handles.get(handle);
  if (file?.isBuffered) return 0;
  if (file?.isCloseToOpen) return OPEN_REPLY.keepCache;
  if (file?.isPaged !== true) return OPEN_REPLY.directIo;
  return mappedPages.openedForPages(file.node) ? OPEN_REPLY.keepCache : 0;
}

/** The range to drop from the page cache after O_TRUNC or a punched hole. Before Linux 6.6, that is left to the kernel. */
export function passingTheCache(range: ByteSpan, state: MountState): ByteSpan {
  return state.hasDirectIo ? range : NO_BYTES;
}

/** Whether flags of open(2) allow writing. */
export function isForWriting(openFlags: number): boolean {
  return (openFlags & OPEN_FLAG.accessMode) !== OPEN_FLAG.readOnly;
}
