/**
 * Coalesces the steps of a batch. A batch is atomic, so nobody sees the state between two steps,
 * and each dropped step saves work on every replica.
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

/**
 * Drops writes to files that were created, removed and closed within the batch, such as the journal
 * of each SQLite commit.
 */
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
      // The shard can only free a chunk that it knows.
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

/** Consecutive writes to one file, with no other step on that file in between. */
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
    // The reply gives the offset at which an append landed.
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

/** Mapped pages beyond the end of the file are not written, so they must not set its times. */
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

/**
 * Drops inline extents that are overwritten. Chunks stay, since the shard frees only known ones.
 */
function withoutOverwritten(extents: readonly ExtentWrite[]): readonly ExtentWrite[] {
  const lengthsAt = new Map<number, number>();
  const kept = extents.toReversed().filter(({ offset, length, source }) => {
    if (length <= (lengthsAt.get(offset) ?? 0)) return source.kind !== 'inline';
    lengthsAt.set(offset, length);
    return true;
  });
  return kept.reverse();
}
