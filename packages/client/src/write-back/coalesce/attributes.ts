/** `tar`, `cp -a` and `rsync` set the times, the owner and the mode of a file with a call each. One step can do all three. */
import { type Attributes, type InodeNumber, type Operation, SET_ID } from '@holdfast/protocol';
import type { AnsweredStep } from '../journal/log-records.ts';
import { filesOfStep } from '../steps.ts';

type SetAttributes = Extract<Operation, { op: 'set-attributes' }>;

/**
 * Merges consecutive attribute changes of a file into one, with the position and time of the last.
 */
export function coalesceAttributes(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  const net: (AnsweredStep | undefined)[] = [...steps];
  const open = new Map<InodeNumber | undefined, { operation: SetAttributes; at: number }>();
  for (const [at, step] of steps.entries()) {
    const { operation: own, answer } = step;
    if (own.op !== 'set-attributes' || own.size !== undefined || !mayJoin(answer.attributes)) {
      if (open.size > 0) for (const ino of filesOfStep(step)) open.delete(ino);
      continue;
    }
    const before = open.get(own.ino);
    const operation = before === undefined ? own : joined(before.operation, own, answer.attributes);
    open.set(own.ino, { operation, at });
    if (before === undefined) continue;
    net[before.at] = undefined;
    net[at] = { ...step, operation };
  }
  return net.filter((step) => step !== undefined);
}

/**
 * Only files are merged, because new entries depend on their directory's mode and group at the
 * time. Set-id bits depend on the order of the calls.
 */
function mayJoin(after: Attributes | undefined): after is Attributes {
  return after?.kind === 'file' && (after.mode & SET_ID) === 0;
}

/**
 * Keeps only the first step's conditions, such as `asOwner`. The second's applied to an
 * intermediate state.
 */
function joined(first: SetAttributes, second: SetAttributes, after: Attributes): SetAttributes {
  const sets = (field: 'mode' | 'uid' | 'gid' | 'atime' | 'mtime'): boolean =>
    (first[field] ?? second[field]) !== undefined;
  return {
    ...first,
    ...(sets('mode') && { mode: after.mode }),
    ...(sets('uid') && { uid: after.uid }),
    ...(sets('gid') && { gid: after.gid }),
    ...(sets('atime') && { atime: after.atimeNs }),
    ...(sets('mtime') && { mtime: after.mtimeNs }),
    ...(second.killPrivileges === true && { killPrivileges: true }),
  };
}
