/** Says what an applied operation means to a program that watches files. */
import type { Attributes, InodeChange, Operation, OperationAnswer } from '@holdfast/protocol';

const NONE: readonly InodeChange[] = [];

/** The changes of an operation that has succeeded, in their order. Locks, access times and moves of stored bytes are none. */
export function inodeChangesOf(
  operation: Operation,
  answer: OperationAnswer,
): readonly InodeChange[] {
  if (answer.attributes === undefined) return NONE;
  const { ino, kind } = answer.attributes;
  switch (operation.op) {
    case 'create':
      if (answer.created === false || operation.unnamed === true) return NONE;
      return [{ what: 'create', ino, kind, at: nameOf(operation) }];
    case 'link':
      return [{ what: 'link', ino, kind, at: nameOf(operation) }];
    case 'unlink':
    case 'rmdir':
      return [{ what: 'remove', ino, kind, at: nameOf(operation) }];
    case 'rename':
      return renamed(operation, answer.attributes, answer);
    case 'write-extents':
    case 'fallocate':
      return [{ what: 'write', ino, kind }];
    case 'set-attributes':
      return attributesSet(operation).map((what) => ({ what, ino, kind }));
    case 'set-xattr':
    case 'remove-xattr':
      return [{ what: 'attributes', ino, kind }];
    default:
      return NONE;
  }
}

function nameOf({
  parent,
  name,
}: Extract<Operation, { op: 'unlink' | 'rmdir' | 'create' | 'link' | 'rename' }>) {
  return { parent, name };
}

function renamed(
  operation: Extract<Operation, { op: 'rename' }>,
  { ino, kind }: Attributes,
  { replaced, whiteout }: OperationAnswer,
): readonly InodeChange[] {
  if (replaced?.ino === ino) return NONE;
  const [at, to] = [nameOf(operation), { parent: operation.newParent, name: operation.newName }];
  const changes: InodeChange[] = [{ what: 'rename', ino, kind, at, to }];
  if (replaced !== undefined) {
    const other = { ino: replaced.ino, kind: replaced.kind, at: to };
    if (operation.flag === 'exchange') changes.push({ what: 'rename', ...other, to: at });
    else changes.unshift({ what: 'remove', ...other });
  }
  if (whiteout !== undefined)
    changes.push({ what: 'create', ino: whiteout.ino, kind: whiteout.kind, at });
  return changes;
}

/** As `fsnotify_change` of Linux decides. */
function attributesSet({
  mode,
  uid,
  gid,
  size,
  atime,
  mtime,
}: Extract<Operation, { op: 'set-attributes' }>): ('write' | 'modified-time' | 'attributes')[] {
  const hasBothTimes = atime !== undefined && mtime !== undefined;
  const isOfAttributes = hasBothTimes || (mode ?? uid ?? gid) !== undefined;
  const all = isOfAttributes ? (['attributes'] as const) : [];
  if (size !== undefined) return ['write', ...all];
  return mtime === undefined || hasBothTimes ? [...all] : ['modified-time', ...all];
}
