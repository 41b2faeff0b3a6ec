/** Refuses changes below `.snapshots`. */
import {
  type FileSystem,
  HoldfastError,
  type NodeReference,
  type RequestContext,
} from '@holdfast/protocol';

/** A read-only part of the namespace. */
export interface ReadOnlyPlace
  extends Pick<
    FileSystem,
    | 'lookup'
    | 'getAttributes'
    | 'readDirectory'
    | 'parentOf'
    | 'readLink'
    | 'read'
    | 'seek'
    | 'dataRanges'
    | 'getXattr'
    | 'listXattrs'
    | 'space'
  > {
  /** Resolves when a file can be read. ESTALE when it is gone. */
  confirm(node: NodeReference, context: RequestContext): Promise<void>;
}

/** The error for every change of a snapshot, or of the list of snapshots. */
export function readOnly(): HoldfastError {
  return new HoldfastError('EROFS', 'snapshots are read-only');
}
