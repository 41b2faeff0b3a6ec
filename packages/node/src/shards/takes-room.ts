import type { Operation, OperationName } from '@holdfast/protocol';

const TAKES_ROOM: ReadonlySet<OperationName> = new Set<OperationName>([
  'init-volume',
  'clone-volume',
  'create',
  'link',
  'write-extents',
  'fallocate',
  'set-xattr',
]);

/**
 * Whether an operation fills disks. On a full one it is refused early, so that files can still be removed. Not so a batch:
 * programs were told that it is done, and removals would wait behind it. Mounts stop making batches long before a disk is full.
 */
export function takesRoom(operation: Operation): boolean {
  return TAKES_ROOM.has(operation.op);
}
