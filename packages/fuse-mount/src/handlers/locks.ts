/** Locks of fcntl(2) and flock(2) that hold across hosts. */
import type { NodeReference, RequestContext } from '@holdfast/protocol';
import type { Reply } from '../device/channel.ts';
import { encodeLock } from '../kernel/encode.ts';
import type { BodyOf } from '../kernel/requests.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { done, type HandlerTable, type MountState } from './handler.ts';

/** Handlers of GETLK, SETLK and SETLKW. */
export const LOCK_HANDLERS: HandlerTable<'getlk' | 'setlk' | 'setlkw'> = {
  getlk: async ({ lock }, request, { fileSystem, released }) => {
    await released(request.node, request);
    return encodeLock(await fileSystem.testLock(request.node, lock, request));
  },

  setlk: (body, request, state) => setLock(body, request, { state, wait: false }),
  setlkw: (body, request, state) => setLock(body, request, { state, wait: true }),
};

async function setLock(
  { handle, lock }: BodyOf<'setlk' | 'setlkw'>,
  request: PendingRequest,
  { state, wait }: { state: MountState; wait: boolean },
): Promise<Reply> {
  const { inodes } = state.handles;
  const isLocking = lock.type !== 'unlock';
  await state.released(request.node, request);
  const isPosixLock = isLocking && lock.family === 'posix';
  const set = async (): Promise<void> => {
    if (isPosixLock) state.lockOwners.locking(request.node, lock.owner, handle);
    else if (isLocking) state.lockOwners.flocking(handle);
    const inode = inodes.get(request.node);
    if (inode?.mayHavePages && inode.writeLocks.mayEnd(lock))
      await state.unlockedStores.unlocking(request.node);
    const how = { wait: wait && isLocking };
    const { isSharedMemory } = await state.fileSystem.setLock(request.node, lock, how, request);
    if (isPosixLock) state.lockOwners.locking(request.node, lock.owner, handle);
    if (isSharedMemory === true)
      await keepUntilClosed({ node: request.node, handle }, request, state);
  };
  await (isPosixLock ? state.endedLocks.locking(request.node, lock.owner, set) : set());
  inodes.ensure(request.node).writeLocks.changed(handle, lock);
  // The new holder must see what the previous one wrote, in mappings too.
  if (isLocking && inodes.get(request.node)?.mayHavePages)
    await state.grownFiles.catchUp(request.node);
  if (isLocking)
    await state.mappedPages.locked(
      request.node,
      state.fileSystem.delegationEpochOf(request.node, true),
    );
  if (isLocking && inodes.get(request.node)?.isCloseToOpen)
    await state.closeToOpen.check(await state.fileSystem.getAttributes(request.node, request));
  return done();
}

/**
 * Keeps a shared memory file for this host until the last close of a handle, which comes after its last munmap(2). The
 * program's own locks can end earlier: when it closes any other descriptor of the file, or goes on as a forked child.
 */
export async function keepUntilClosed(
  { node, handle }: { readonly node: NodeReference; readonly handle: number },
  request: RequestContext,
  { fileSystem, lockOwners }: MountState,
): Promise<void> {
  if (lockOwners.mayKeep(handle)) return;
  lockOwners.keeping(handle);
  const whole = { start: 0, end: Number.MAX_SAFE_INTEGER };
  const lock = { family: 'open', type: 'read', ...whole, owner: String(handle), pid: 0 } as const;
  await fileSystem.setLock(node, lock, { wait: false }, request);
}
