/**
 * Makes the steps of a batch fewer. A batch takes effect as a whole, so nobody sees what was there between two of its
 * steps, and each step that is left out is one that no replica has to apply.
 */
import {
  type ExtentWrite,
  type InodeNumber,
  LIMITS,
  type Operation,
  type OperationAnswer,
} from '@holdfast/protocol';
import type { AnsweredStep } from '../journal/log-records.ts';
import { bytesOf, filesOfStep, SMALL_FILE_BYTES_MAX, type WriteExtents } from '../steps.ts';
import { coalesceAttributes } from './attributes.ts';
import { coalesceLocks } from './locks.ts';
import { coalesceRewrites } from './rewrites.ts';

/** Steps after which programs see the same files, times and locks as after `steps`. */
export function coalesce(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  const joined = withWritesJoined(coalesceLocks(withoutWritesToTemporaries(steps)));
  return coalesceAttributes(coalesceRewrites(joined));
}

/** Nobody can read a file any more that was made, removed and closed: such as the journal of each commit of SQLite. */
function withoutWritesToTemporaries(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  const created = new Set<InodeNumber | undefined>();
  const removed = new Set<InodeNumber | undefined>();
  const gone = new Set<InodeNumber>();
  for (const { operation, answer } of steps) {
    if (answer.created === true) created.add(answer.attributes?.ino);
    if (created.has(answer.orphan)) removed.add(answer.orphan);
    if (operation.op !== 'release-orphans') continue;
    for (const ino of operation.inos) if (removed.has(ino)) gone.add(ino);
  }
  const large = new Set<InodeNumber>();
  for (const { operation, answer } of steps) {
    if (!('ino' in operation) || !gone.has(operation.ino)) continue;
    if (mayMakeLarge(operation, answer)) large.add(operation.ino);
    if (large.has(operation.ino) && mayEmpty(operation)) gone.delete(operation.ino);
    // A write removes `security.capability`, and a later step may count on that.
    if (operation.op === 'set-xattr') gone.delete(operation.ino);
  }
  return steps.filter(
    ({ operation }) =>
      operation.op !== 'write-extents' ||
      !gone.has(operation.ino) ||
      // The shard has to hear of a chunk to free it.
      namesChunk(operation),
  );
}

/** `fallocate` can reach beyond the size. A chunk counts as large too: when it is freed depends on the other writes. */
function mayMakeLarge(operation: Operation, { attributes }: OperationAnswer): boolean {
  if (operation.op !== 'write-extents') return operation.op === 'fallocate';
  if (namesChunk(operation)) return true;
  return attributes === undefined || attributes.size > SMALL_FILE_BYTES_MAX;
}

function namesChunk({ extents }: WriteExtents): boolean {
  return extents.some(({ source }) => source.kind === 'chunk');
}

function mayEmpty(operation: Operation): boolean {
  if (operation.op === 'set-attributes') return operation.size !== undefined;
  if (operation.op === 'write-extents') return operation.keepSize === true || !isAllData(operation);
  return operation.op === 'fallocate';
}

/** Writes to one file between which nothing else was done to it. */
interface Run {
  /** The last of them, and its place among the steps. */
  last: WriteExtents;
  at: number;
  bytes: number;
  readonly extents: ExtentWrite[];
}

/** Each run of writes becomes one write, at the place and time of its last one. */
function withWritesJoined(steps: readonly AnsweredStep[]): readonly AnsweredStep[] {
  const joined: (AnsweredStep | undefined)[] = [...steps];
  const runs: Run[] = [];
  const open = new Map<InodeNumber | undefined, Run>();
  for (const [at, step] of steps.entries()) {
    const { operation, answer } = step;
    if (operation.op !== 'write-extents' || !mayJoin(operation, answer)) {
      for (const ino of filesOfStep(step)) open.delete(ino);
      continue;
    }
    let run = open.get(operation.ino);
    if (run === undefined || !fits(run, operation)) {
      run = { last: operation, at, bytes: 0, extents: [] };
      runs.push(run);
      open.set(operation.ino, run);
    }
    joined[at] = undefined;
    run.last = operation;
    run.at = at;
    run.bytes += bytesOf(operation.extents);
    // What is appended lies where the answer said.
    const base = answer.offset ?? 0;
    for (const { offset, length, source } of operation.extents)
      run.extents.push({ offset: base + offset, length, source });
  }
  for (const { last, at, extents } of runs) {
    const operation = { ...last, append: false, extents: withoutOverwritten(extents) };
    joined[at] = { timeNs: (steps[at] as AnsweredStep).timeNs, operation, answer: {} };
  }
  return joined.filter((step) => step !== undefined);
}

/** Mapped pages behind the end of the file are not written, so their time must not become the file's. */
function mayJoin(write: WriteExtents, { attributes }: OperationAnswer): boolean {
  if (!isAllData(write)) return false;
  if (write.keepSize !== true) return true;
  const size = attributes?.size ?? 0;
  return !write.append && write.extents.every(({ offset, length }) => offset + length <= size);
}

function isAllData({ extents }: WriteExtents): boolean {
  return extents.length > 0 && extents.every(({ source }) => source.kind !== 'zero');
}

function fits({ last, bytes, extents }: Run, write: WriteExtents): boolean {
  return (
    last.keepSize === write.keepSize &&
    last.claimsBlocks === write.claimsBlocks &&
    last.killPrivileges === write.killPrivileges &&
    extents.length + write.extents.length <= LIMITS.writeExtentsMax &&
    bytes + bytesOf(write.extents) <= LIMITS.allocateBytesMax
  );
}

/** Without small writes to a place that is written again. Chunks stay: the shard has to hear of one to free it. */
function withoutOverwritten(extents: readonly ExtentWrite[]): readonly ExtentWrite[] {
  const lengthsAt = new Map<number, number>();
  const kept = extents.toReversed().filter(({ offset, length, source }) => {
    if (length <= (lengthsAt.get(offset) ?? 0)) return source.kind !== 'inline';
    lengthsAt.set(offset, length);
    return true;
  });
  return kept.reverse();
}
