/** Reports the free space of a volume, and allocates or frees space within a file. */
import { HoldfastError } from '@holdfast/protocol';
import { callerIsRoot } from '../device/caller.ts';
import { encodeSpace } from '../kernel/encode.ts';
import { FALLOCATE_FLAG } from '../kernel/flags.ts';
import { NO_BYTES } from '../page-cache/write-order.ts';
import { passingTheCache } from './files.ts';
import { done, type HandlerTable } from './handler.ts';

/** Handlers of STATFS and FALLOCATE. */
export const SPACE_HANDLERS: HandlerTable<'statfs' | 'fallocate'> = {
  statfs: async (_body, request, { fileSystem }) => {
    return encodeSpace(await fileSystem.space(request.node, request));
  },

  fallocate: async ({ handle, mode, offset, length }, request, state) => {
    const { fileSystem, handles, invalidator, writeOrder } = state;
    const keepSize = (mode & FALLOCATE_FLAG.keepSize) !== 0;
    // The kernel has no flag here that says whether its caller may keep set-id bits (CAP_FSETID).
    const killPrivileges = !callerIsRoot(request);
    const kind = allocationMode(mode);
    const options = { mode: kind, keepSize, offset, length, killPrivileges };
    const range = kind === 'allocate' ? NO_BYTES : { start: offset, end: offset + length };
    await writeOrder.write(
      request.node,
      () => {
        handles.refuseStale(handle);
        return fileSystem.allocate(request.node, options, request);
      },
      () => passingTheCache(range, state),
    );
    if (!keepSize) handles.inodes.get(request.node)?.size.reached(offset + length);
    if (killPrivileges) invalidator.privilegesDropped(request.node);
    return done();
  },
};

function allocationMode(mode: number): 'allocate' | 'punch' | 'zero' {
  const kind = mode & ~FALLOCATE_FLAG.keepSize;
  if (kind === 0) return 'allocate';
  if (kind === FALLOCATE_FLAG.zeroRange) return 'zero';
  // fallocate(2): punching needs FALLOC_FL_KEEP_SIZE.
  if (mode === (FALLOCATE_FLAG.punchHole | FALLOCATE_FLAG.keepSize)) return 'punch';
  throw new HoldfastError('ENOTSUP', `fallocate with mode ${mode}`);
}
