/**
 * Diffs a snapshot against a later one or the current state. Every change to an inode, its names,
 * extended attributes or content changes its record. So the candidates are the inodes with a
 * version that died in between, and those numbered since, and the cost depends on the size of the
 * change, not of the volume. The leader's moves and cleanups do not count as differences.
 *
 * Inodes that existed in the older snapshot come first, by the generation of their first change and
 * then by number. Newer inodes follow by number. A cursor is a position in that order.
 *
 * If the volume was rolled back in between, difference-of-trees.ts does the work instead.
 */
import {
  HoldfastError,
  type InodeDifference,
  type InodeNumber,
  LIMITS,
  OUTAGE_SNAPSHOTS,
  type View,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { type Context, volumeOf } from '../context.ts';
import { deathsFrom, headOfDeath, inodeKey, KIND, keyAfter, parseKey } from '../format/keys.ts';
import { DEATH, INODE, type InodeRecord } from '../format/records.ts';
import { attributesOf, parentOf } from '../namespace/inodes.ts';
import type { StateSource } from '../state/state.ts';
import { differenceOfTrees } from './difference-of-trees.ts';
import { recordsAt } from './past-scan.ts';
import { snapshotRecordOf } from './snapshots.ts';
import { treeAt } from './trees.ts';
import { bytesVersionOf, isUnchanged } from './unchanged.ts';
import { recordAt } from './versions.ts';

type Wanted = Extract<View, { view: 'difference' }>;
type Answer = ViewAnswers['difference'];

const PAGE_ENTRIES = 256;
/** The most entries of the table of deaths that one query reads. */
const LOOKED_AT_MAX = 16_384;

interface Span {
  readonly state: StateSource;
  readonly volume: VolumeNumber;
  readonly from: number;
  /** The later snapshot, or the present generation. */
  readonly to: number;
  /** The half-open range of inode numbers allocated between the two. */
  readonly young: readonly [number, number];
}

/** One page of the difference. ESTALE for a snapshot that is gone, EINVAL when `from` is not the older one. */
export async function difference(
  state: StateSource,
  context: Context,
  { from, after, count }: Wanted,
): Promise<Answer> {
  const { volume, home, at, transaction } = context;
  const present = volumeOf(context);
  const to = at ?? present.generation;
  if (from >= to) throw new HoldfastError('EINVAL', 'a difference goes from older to newer');
  const before = treeAt(transaction, home, from);
  const older = snapshotRecordOf(transaction, before, from);
  // An outage's snapshot ends no grant of inode numbers, so newer inodes may have lower ones.
  if (before !== volume || older.name.startsWith(OUTAGE_SNAPSHOTS)) {
    return differenceOfTrees(state, context, { before, from, to, after, count });
  }
  const first = older.nextInode;
  const last =
    at === undefined ? present.nextInode : snapshotRecordOf(transaction, volume, at).nextInode;
  const span: Span = { state, volume, from, to, young: [first, last] };
  const wanted = Math.min(count, LIMITS.differencesMax);
  const isInFirstPart = after === '' || after.startsWith(OLD);
  const answer = isInFirstPart
    ? await changedInodes(span, after, wanted)
    : await madeInodes(span, after, wanted);
  // The older snapshot, and its versions, may have been removed during the scan.
  snapshotRecordOf(transaction.fresh(), volume, from);
  return answer;
}

/** What the cursors of the two parts begin with. */
const OLD = 'o';
const NEW = 'n';

/**
 * Finds changed inodes of the older snapshot, by their versions that died after it and not after
 * the later one.
 */
async function changedInodes(span: Span, after: string, count: number): Promise<Answer> {
  const changes: InodeDifference[] = [];
  const { state, volume, from, to } = span;
  let next =
    after === ''
      ? deathsFrom(volume, from + 1, KIND.inode)
      : keyAfter(Buffer.from(after.slice(OLD.length), 'hex'));
  const end = deathsFrom(volume, to + 1);
  for (let looked = 0; Buffer.compare(next, end) < 0;) {
    const page = next;
    next = end;
    for await (const [key, bytes] of state.scan(page, end, PAGE_ENTRIES)) {
      const { head, death } = headOfDeath(key);
      const { kind, ino } = parseKey(head);
      // A generation's other records sort after its inodes, so skip to the next generation.
      if (kind !== KIND.inode) {
        next = deathsFrom(volume, death + 1, KIND.inode);
        break;
      }
      next = keyAfter(key);
      const change = DEATH.decode(bytes).birth > from ? undefined : changeOf(span, ino);
      if (change !== undefined) changes.push(change);
      if (changes.length >= count || ++looked >= LOOKED_AT_MAX) {
        return { changes, next: OLD + Buffer.from(key).toString('hex') };
      }
    }
  }
  return { changes, next: `${NEW}${span.young[0] - 1}` };
}

function recordTo({ state, volume, to }: Span, ino: InodeNumber): InodeRecord | undefined {
  return recordAt(state, INODE, inodeKey(volume, ino), to);
}

function changeOf(span: Span, ino: InodeNumber): InodeDifference | undefined {
  const { state, volume: tree, from, to } = span;
  const before = recordAt(state, INODE, inodeKey(tree, ino), from);
  const after = recordTo(span, ino);
  if (before === undefined) return undefined;
  if (before.nlink === 0) {
    // An unnamed file (O_TMPFILE) may have been linked since.
    return after === undefined || after.nlink === 0 ? undefined : created(ino, after);
  }
  const old = attributesOf({ ino, record: before });
  if (after === undefined || after.nlink === 0) return { kind: 'removed', ino, before: old };
  const was = { tree, generation: from, record: before };
  // The leader never tidies up a directory, so a new version means that at least its names changed.
  const isTidied = before.kind !== 'directory';
  if (isTidied && isUnchanged(state, ino, was, { tree, generation: to, record: after }))
    return undefined;
  return {
    kind: 'changed',
    ino,
    before: old,
    after: attributesOf({ ino, record: after }),
    ...parentOf(after),
    content: bytesVersionOf(before) !== bytesVersionOf(after),
  };
}

function created(ino: InodeNumber, record: InodeRecord): InodeDifference {
  return { kind: 'created', ino, after: attributesOf({ ino, record }), ...parentOf(record) };
}

async function madeInodes(span: Span, after: string, count: number): Promise<Answer> {
  const { state, volume, to, young } = span;
  const last = Number(after.slice(NEW.length));
  if (!after.startsWith(NEW) || !Number.isSafeInteger(last) || last < young[0] - 1) {
    throw new HoldfastError('EINVAL', 'not a cursor of this difference');
  }
  const changes: InodeDifference[] = [];
  const range = {
    from: inodeKey(volume, (last + 1) as InodeNumber),
    to: inodeKey(volume, young[1] as InodeNumber),
  };
  for await (const [key, record] of recordsAt(state, INODE, range, to)) {
    const { ino } = parseKey(key);
    if (record.nlink === 0) continue;
    changes.push(created(ino, record));
    if (changes.length >= count) return { changes, next: `${NEW}${ino}` };
  }
  return { changes };
}
