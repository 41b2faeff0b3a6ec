/** Sends only the last version of a small file that is rewritten often, as by `echo > status`. */
import { isDeepStrictEqual } from 'node:util';
import type { InodeNumber, Operation } from '@holdfast/protocol';
import type { AnsweredStep } from '../journal/log-records.ts';
import { filesOfStep, SMALL_FILE_BYTES_MAX, type WriteExtents } from '../steps.ts';

/**
 * Reduces "truncate, write, truncate, write" to "truncate, write" if nothing else touches the file
 * in between. Writes must already be joined.
 */
export function coalesceRewrites(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  const sinceEmptied = new Map<InodeNumber | undefined, AnsweredStep[]>();
  const needless = new Set<AnsweredStep>();
  for (const step of steps) {
    if (isEmptying(step.operation) && !sinceEmptied.has(step.operation.ino))
      sinceEmptied.set(step.operation.ino, []);
    if (sinceEmptied.size === 0) continue;
    for (const ino of filesOfStep(step)) {
      const ofFile = sinceEmptied.get(ino) ?? [];
      ofFile.push(step);
      if (isRewrite(ofFile.slice(-4))) for (const one of ofFile.splice(-3, 2)) needless.add(one);
    }
  }
  return steps.filter((step) => !needless.has(step));
}

/** The two halves must be alike, so that the same privileges are dropped. */
function isRewrite(steps: readonly AnsweredStep[]): boolean {
  const [empty, write, emptyAgain, writeAgain] = steps.map(({ operation }) => operation);
  return (
    isEmptying(empty) &&
    isSmallWrite(write) &&
    isSmallWrite(writeAgain) &&
    write.killPrivileges === writeAgain.killPrivileges &&
    isDeepStrictEqual(empty, emptyAgain)
  );
}

/** A truncation that sets the access time does not count: the next write resets only the others. */
function isEmptying(
  operation: Operation | undefined,
): operation is Extract<Operation, { op: 'set-attributes' }> {
  return operation?.op === 'set-attributes' && operation.size === 0 && operation.atime !== 'now';
}

/**
 * A write that refers to a chunk must stay, because the shard can only free a chunk that it knows.
 */
function isSmallWrite(operation: Operation | undefined): operation is WriteExtents {
  if (operation?.op !== 'write-extents' || operation.keepSize === true) return false;
  const { extents } = operation;
  return (
    extents.length > 0 &&
    extents.every(
      (one) => one.source.kind === 'inline' && one.offset + one.length <= SMALL_FILE_BYTES_MAX,
    )
  );
}
