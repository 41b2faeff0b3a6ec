/** Keeps programs from making the names that mark a volume as incomplete. */
import {
  HoldfastError,
  type NodeReference,
  RECEIVING_NAME,
  ROOT_INODE,
  STAGE_PREFIX,
} from '@holdfast/protocol';

/**
 * Throws EPERM for such a name in a root: it would stop the volume's snapshots and backups. Imports,
 * restores and receives make theirs without a mount.
 */
export function refuseMark(parent: NodeReference, name: string): void {
  const isMark = name === RECEIVING_NAME || name.startsWith(STAGE_PREFIX);
  if (isMark && parent.ino === ROOT_INODE)
    throw new HoldfastError('EPERM', `'${name}' would mark the volume as incomplete`);
}
