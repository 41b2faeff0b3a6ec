/** Says which names and inodes an operation may change, so that just these are dropped from the cache. */
import type { InodeNumber, Operation } from '@holdfast/protocol';

/** One name in a directory. */
export interface Name {
  readonly parent: InodeNumber;
  readonly name: string;
}

/** What an operation may change, as far as that is known beforehand. */
export interface WriteSet {
  readonly inos: readonly InodeNumber[];
  readonly names: readonly Name[];
}

const NOTHING: WriteSet = { inos: [], names: [] };

/** The file whose bytes or length an operation other than a write changes. */
export function contentsChangedBy(operation: Operation): InodeNumber | undefined {
  if (operation.op === 'fallocate') return operation.ino;
  return operation.op === 'set-attributes' && operation.size !== undefined
    ? operation.ino
    : undefined;
}

/**
 * What an operation may change. `inodeAt` returns the inode under a name, 0 if there is none, or
 * undefined if that is unknown. In that case anything may change, and the result is undefined.
 */
export function writeSetOf(
  operation: Operation,
  inodeAt: (name: Name) => InodeNumber | 0 | undefined,
): WriteSet | undefined {
  switch (operation.op) {
    case 'create':
      return { inos: [operation.parent], names: operation.unnamed === true ? [] : [operation] };
    case 'link':
      return { inos: [operation.parent, operation.ino], names: [operation] };
    case 'unlink':
    case 'rmdir':
      return withInodesAt([operation], [operation.parent], inodeAt);
    case 'rename': {
      const { parent, newParent, newName } = operation;
      const names = [operation, { parent: newParent, name: newName }];
      return withInodesAt(names, [parent, newParent], inodeAt);
    }
    case 'set-attributes':
    case 'write-extents':
    case 'fallocate':
    case 'set-xattr':
    case 'remove-xattr':
      return { inos: [operation.ino], names: [] };
    case 'note-accesses':
      return { inos: operation.accesses.map(({ ino }) => ino), names: [] };
    case 'release-orphans':
      return { inos: operation.inos, names: [] };
    default:
      return NOTHING;
  }
}

function withInodesAt(
  names: readonly Name[],
  directories: readonly InodeNumber[],
  inodeAt: (name: Name) => InodeNumber | 0 | undefined,
): WriteSet | undefined {
  const found = names.map(inodeAt);
  if (found.includes(undefined)) return undefined;
  const inos = found.filter((ino): ino is InodeNumber => ino !== undefined && ino !== 0);
  return { inos: [...new Set([...directories, ...inos])], names };
}
