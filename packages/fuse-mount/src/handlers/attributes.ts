/** Operations on attributes. */
import type { AttributeChange, RequestContext } from '@holdfast/protocol';
import { encodeAttributes, encodeStatx } from '../kernel/encode.ts';
import type { SetAttributesRequest } from '../kernel/requests.ts';
import { catchUpWith } from '../page-cache/buffered-reads.ts';
import { WHOLE_FILE } from '../page-cache/write-order.ts';
import { isUndoingWrite } from '../quirks/async-callers.ts';
import { isCheckingPermission } from '../quirks/permission-checks.ts';
import type { PendingRequest } from '../server/pending-request.ts';
import { attributesReply, type HandlerTable, type MountState } from './handler.ts';

/** Handlers of GETATTR, STATX and SETATTR. */
export const ATTRIBUTE_HANDLERS: HandlerTable<'getattr' | 'setattr'> = {
  getattr: async ({ handle, isStatx }, request, state) => {
    const { fileSystem, handles } = state;
    const encode = isStatx ? encodeStatx : encodeAttributes;
    const file = handle === undefined ? undefined : handles.get(handle);
    // The kernel is about to serve a read from its cache, the first one since the file changed.
    if (file?.isPaged || file?.isCloseToOpen) fileSystem.accessed(request.node);
    const rights = fileSystem.knownRights(request.node);
    if (rights !== undefined && isCheckingPermission(request.pid))
      return attributesReply(rights, state, encode);
    const beforeReply =
      handle === undefined ? state.watches?.askedForAttributes(request) : undefined;
    const answer = await fileSystem.getAttributes(request.node, request);
    beforeReply?.();
    const inode = handles.inodes.get(request.node);
    if (inode?.isBuffered) await catchUpWith(answer, inode, state);
    const told = file?.isCloseToOpen ? state.closeToOpen.beforeRead(answer) : answer;
    return attributesReply(told, state, encode);
  },

  setattr: async (body, request, state) => {
    const change = changeOf(body);
    await storedBefore(body, request, state);
    // After a failed asynchronous write the kernel goes back to the size that it knew, and would cut off what others have added.
    const isUndo = body.size !== undefined && (await isUndoingWrite(request.pid));
    // The kernel may ask for nothing that the daemon does not do by itself, such as a new ctime.
    if (isUndo || Object.keys(change).length === 0)
      return attributesReply(await state.fileSystem.getAttributes(request.node, request), state);
    const set = (context: RequestContext, ifGroup?: number) =>
      state.fileSystem.setAttributes(
        request.node,
        ifGroup === undefined ? change : { ...change, ifGroup },
        context,
      );
    const answer = await (isForOwners(change)
      ? state.ownerRights.change(request, set, change)
      : set(request));
    state.ownerRights.settled(answer, request);
    if (body.size !== undefined) {
      state.mappedPages.replaced(request.node, { ...WHOLE_FILE, start: body.size });
      state.handles.inodes.get(request.node)?.size.told(body.size);
    }
    return attributesReply(answer, state);
  },
};

/**
 * Writes back mapped pages before a time is set, so that earlier stores do not change that time later. This is skipped when the
 * size is set too: the kernel has then written the pages back itself, and blocks write-backs until the reply.
 */
async function storedBefore(
  { atime, mtime, size }: SetAttributesRequest,
  { node }: PendingRequest,
  { mappedPages }: MountState,
): Promise<void> {
  if (size !== undefined || (atime === undefined && mtime === undefined)) return;
  await mappedPages.drop(node, WHOLE_FILE);
}

/** Whether only the owner may make a change. Write permission is enough to truncate a file, or to set its times to now. */
function isForOwners({ mode, uid, gid, size, atime, mtime }: AttributeChange): boolean {
  if (size !== undefined) return false;
  return [mode, uid, gid, atime, mtime].some((value) => value !== undefined && value !== 'now');
}

function changeOf({
  op: _op,
  handle: _handle,
  killPrivileges,
  ...fields
}: SetAttributesRequest): AttributeChange {
  return killPrivileges ? { ...fields, killPrivileges } : fields;
}
