/** Reads and writes of open files, by programs and for the kernel's pages. */
import { HoldfastError, LIMITS } from '@holdfast/protocol';
import { isBodyBuffer } from '@holdfast/wire';
import type { Reply } from '../device/channel.ts';
import { KernelSize } from '../inodes/kernel-size.ts';
import { encodeLength } from '../kernel/encode.ts';
import { OPEN_FLAG, WRITE_FLAG } from '../kernel/flags.ts';
import type { BodyOf } from '../kernel/requests.ts';
import { WITHOUT_ID, writePagesBack } from '../page-cache/write-back.ts';
import type { ByteSpan } from '../page-cache/write-order.ts';
import { placingOf } from '../quirks/append-flag.ts';
import type { MappedBytes } from '../quirks/reads-into-mappings.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { isForWriting } from './files.ts';
import type { HandlerTable, MountState } from './handler.ts';

const EMPTY = { data: [] } as const;

/** Handlers of READ and WRITE. */
export const CONTENT_HANDLERS: HandlerTable<'read' | 'write'> = {
  read: async (body, request, state) => {
    const { offset, isForCache, openFlags } = body;
    const length = Math.min(body.length, LIMITS.ioBytesMax, LIMITS.fileBytesMax - offset);
    if (!(length > 0)) return EMPTY;
    const data = await (isForCache ? readPages : readDirectly)({ ...body, length }, request, state);
    if ((openFlags & OPEN_FLAG.noAccessTime) === 0) state.fileSystem.accessed(request.node);
    return { data };
  },

  write: async (body, request, state) => {
    const { handle, offset, bytes, openFlags, writeFlags } = body;
    const { fileSystem, handles, invalidator, writeOrder } = state;
    if ((writeFlags & WRITE_FLAG.fromCache) !== 0) return writeBack(body, request, state);
    const { node } = request;
    state.slowDrops.called(node);
    const size = handles.inodes.get(node)?.size ?? new KernelSize();
    const killPrivileges = (writeFlags & WRITE_FLAG.killPrivileges) !== 0;
    const isBuffered = isThroughPages(body, state);
    const write = async (): Promise<number> => {
      // Most writes have nothing to wait for, and each `await` takes a turn.
      const checking = isBuffered ? undefined : state.ringPositions.check(body, request);
      if (checking !== undefined) await checking;
      const found = placingOf(body, request, size, fileSystem);
      const placing = found instanceof Promise ? await found : found;
      handles.refuseStale(handle);
      const how = { ...placing, killPrivileges, mayKeep: !isBodyBuffer(bytes) };
      return fileSystem.write(node, offset, bytes, how, request);
    };
    if (isBuffered) await writeThroughPages(body, request, write, state);
    else {
      const rangeAt = (start: number): ByteSpan => ({ start, end: start + bytes.length });
      const isAppend = (openFlags & OPEN_FLAG.append) !== 0;
      const ordered = isAppend ? () => state.appendOrder.run(handle, write) : write;
      // The kernel takes an append for one at its own size, and would show the zeros that its last page has there.
      if ((await writeOrder.write(node, ordered, rangeAt)) !== offset)
        await state.mappedPages.drop(node, rangeAt(offset));
    }
    if (killPrivileges) invalidator.privilegesDropped(node);
    // For writes that bypass the page cache, the kernel sends no FSYNC for O_SYNC and O_DSYNC.
    if ((openFlags & OPEN_FLAG.dataSync) !== 0) {
      const dataOnly = (openFlags & OPEN_FLAG.fileSync) === 0;
      await fileSystem.sync(node, { dataOnly }, request.secondStep());
    }
    size.reached(offset + bytes.length);
    return encodeLength(bytes.length);
  },
};

/** Reads into a program's memory. */
async function readDirectly(
  { offset, length }: BodyOf<'read'>,
  request: PendingRequest,
  state: MountState,
): Promise<readonly Uint8Array[]> {
  const { fileSystem, readsIntoMappings, slowDrops } = state;
  slowDrops.called(request.node);
  // The buffers of a direct read can be reused after the reply. Those of mapped pages are kept for comparison.
  request.doneReading = request.answered();
  const data = await fileSystem.read(request.node, offset, length, request);
  if (readsIntoMappings.isInDanger(request))
    for (const part of await readsIntoMappings.find(request, offset, data))
      await storeForReader(part, state);
  return data;
}

/** Writes to a mapped file what a read is about to put into its mapping, whose pages may no longer be the file's. */
async function storeForReader(
  { node, offset, bytes }: MappedBytes,
  { fileSystem, handles, writeOrder }: MountState,
): Promise<void> {
  const store = (): Promise<void> => {
    if (handles.hasStaleWriter(node))
      throw new HoldfastError('ESTALE', 'the mapped file has to be opened again');
    return fileSystem.writeBack(node, [{ offset, bytes }], WITHOUT_ID);
  };
  await writeOrder.write(node, store, () => ({ start: offset, end: offset + bytes.length }));
}

/** Reads into the kernel's pages. */
async function readPages(
  { handle, offset, length, openFlags }: BodyOf<'read'>,
  request: PendingRequest,
  state: MountState,
): Promise<readonly Uint8Array[]> {
  const { fileSystem, handles, writeOrder } = state;
  const { node } = request;
  if (isForWriting(openFlags)) handles.refuseUnknown(handle);
  state.readsIntoMappings.pagingIn(request.pid);
  const data = await state.mappedPages.pageIn(node, offset, () =>
    writeOrder.readPages(node, { start: offset, end: offset + length }, () =>
      fileSystem.read(node, offset, length, request),
    ),
  );
  const end = data.reduce((sum, piece) => sum + piece.length, offset);
  if (end < offset + length) handles.inodes.get(node)?.size.endsAt(end);
  // After a write of this host the kernel raises its size by itself.
  if (end > offset && !writeOrder.isWriting(node)) await state.grownFiles.showing(node, end);
  return data;
}

/** Whether the kernel has put the bytes of a write into its pages. Only direct writes name an owner of locks. */
function isThroughPages({ handle, writeFlags }: BodyOf<'write'>, state: MountState): boolean {
  if ((writeFlags & WRITE_FLAG.lockOwner) !== 0) return false;
  return !state.hasDirectIo || state.handles.get(handle)?.isBuffered === true;
}

async function writeThroughPages(
  { offset, bytes }: BodyOf<'write'>,
  { node }: PendingRequest,
  write: () => Promise<number>,
  { mappedPages, writeOrder }: MountState,
): Promise<void> {
  const range = { start: offset, end: offset + bytes.length };
  try {
    await writeOrder.writePages(node, range, () =>
      mappedPages.writeThrough(node, { offset, bytes }, write),
    );
  } catch (error) {
    // Not inside `writePages`: the drop may need a read or a write-back, and these wait for it.
    await mappedPages.writeFailed(node, range);
    throw error;
  }
}

/** Writes back pages of a mapped file. Their offset is fixed, and the program that stored the bytes is not waiting. */
async function writeBack(
  { handle, offset, bytes }: BodyOf<'write'>,
  request: PendingRequest,
  state: MountState,
): Promise<Reply> {
  const { fileSystem, handles, mappedPages } = state;
  const { node } = request;
  state.slowDrops.writingBack(node, offset, bytes.length);
  handles.refuseUnknown(handle);
  state.readsIntoMappings.writingBack(node);
  const refuseStale = (): void => handles.refuseStale(handle);
  const target = { fileSystem, mappedPages, node, request, refuseStale };
  try {
    await state.writeOrder.writeBack(node, (written) =>
      writePagesBack({ offset, bytes }, written, target),
    );
  } catch (error) {
    if (state.lockOwners.mayKeep(handle)) mappedPages.keepRefused(node, { offset, bytes });
    throw error;
  }
  return encodeLength(bytes.length);
}
