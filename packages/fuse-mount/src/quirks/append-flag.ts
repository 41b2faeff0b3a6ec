/**
 * Recognizes RWF_APPEND and RWF_NOAPPEND of pwritev2(2). A WRITE carries only the flags of the open file (`fuse_write_flags`), so
 * such an append looks like a plain write at the size that the kernel knows, where other hosts may have appended since.
 *
 * Kernels: all.
 */
import type { FileSystem } from '@holdfast/protocol';
import type { KernelSize } from '../inodes/kernel-size.ts';
import { OPEN_FLAG } from '../kernel/flags.ts';
import type { BodyOf } from '../kernel/requests.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { ringWritesOf } from './rings.ts';
import { currentCallOf, waitingCallOf } from './system-call.ts';

/** linux/fs.h. */
const RWF_APPEND = 0x10;
const RWF_NOAPPEND = 0x20;

/** The options of FileSystem.write that say where the bytes go. */
export interface Placing {
  readonly append: boolean;
  readonly mayAppend?: () => Promise<boolean>;
}

/**
 * Decides whether a write appends. A look at the caller can take a millisecond, so it is left out where the answer is known, or
 * makes no difference.
 */
export function placingOf(
  write: BodyOf<'write'>,
  request: PendingRequest,
  size: KernelSize,
  fileSystem: Pick<FileSystem, 'delegationEpochOf' | 'getAttributes'>,
): Placing | Promise<Placing> {
  // An append comes with the kernel's size as its offset.
  const mayBeAtEnd = write.offset >= size.atLeast;
  if ((write.openFlags & OPEN_FLAG.append) !== 0) {
    if (mayBeAtEnd) return { append: true };
    return flagsOf(write, request, size).then((flags) => ({ append: !(flags & RWF_NOAPPEND) }));
  }
  if (!mayBeAtEnd) return { append: false };
  const mayAppend = async () => ((await flagsOf(write, request, size)) & RWF_APPEND) !== 0;
  const epoch = fileSystem.delegationEpochOf(request.node);
  if (size.isRightIn(epoch)) return { append: false, mayAppend };
  const decide = async (): Promise<Placing> => {
    const append = await mayAppend();
    // After an append the kernel's size may be as wrong as before, and no other would be known.
    if (epoch !== undefined && !append)
      size.compare((await fileSystem.getAttributes(request.node, request)).attributes.size, epoch);
    return { append };
  };
  return decide();
}

/** The flags that the caller has given this write; 0 when it is not visible from here. */
async function flagsOf(
  { offset, bytes, openFlags }: BodyOf<'write'>,
  { pid, node }: PendingRequest,
  size: KernelSize,
): Promise<number> {
  // The caller of an asynchronous write within the file goes on, and would be waited for in vain.
  const mayGoOn = (openFlags & OPEN_FLAG.direct) !== 0 && offset < (size.likely ?? 0);
  const call = mayGoOn ? currentCallOf(pid) : await waitingCallOf(pid);
  if (typeof call !== 'object') return 0;
  if (call.name === 'pwritev2') return call.values[5] ?? 0;
  // The kernel's workers show the call of the thread that has made them.
  if (call.name !== 'io_uring_enter' || mayGoOn) return 0;
  const writes = await ringWritesOf(pid, node, bytes.length);
  const named = writes.find((one) => one.offset === offset && (one.flags & RWF_APPEND) === 0);
  return named?.flags ?? writes.reduce((all, { flags }) => all | (flags & RWF_APPEND), 0);
}
