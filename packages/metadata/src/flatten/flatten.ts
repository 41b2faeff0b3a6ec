/**
 * Flattens a tree one base at a time: copies what the base itself has written, in key order, and then moves the tree on to the
 * base's own base. So the work is that of the base's changes, and only the last base costs as much as the volume.
 */
import {
  HoldfastError,
  type Operation,
  type OperationAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';
import { waitsForLoan } from '../clones/base-loans.ts';
import { type Context, changeVolume, volumeOf } from '../context.ts';
import { keyText } from '../format/key-text.ts';
import { KIND, keyIn, volumeKey, whiteoutKey } from '../format/keys.ts';
import { VOLUME, WHITEOUT } from '../format/records.ts';
import { addClone, releaseBase } from '../operations/release.ts';
import type { Transaction } from '../state/transaction.ts';
import { copyUp } from './copy-up.ts';

type Of<Name extends Operation['op']> = Extract<Operation, { op: Name }>;

/** Where the work begins and ends, as keys without their volume. Blobs are copied with their regions. */
const FIRST_KEY = Uint8Array.of(KIND.inode);
export const COPIES_END = Uint8Array.of(KIND.region + 1);
export const WHITEOUTS_END = Uint8Array.of(KIND.blob + 1);

/** A command ends at the key that takes it past this cost, about ten milliseconds: see copy-up.ts. */
const COST_MAX = 512;

/**
 * Whether a tree may begin to copy its base. A base must not change while it is copied, so a tree and its base are never flattened
 * at the same time.
 */
export function mayFlatten(transaction: Transaction, tree: VolumeNumber): boolean {
  const record = transaction.read(VOLUME, volumeKey(tree));
  if (record === undefined || record.baseVolume === 0) return false;
  const base = volumeOf({ transaction, volume: record.baseVolume });
  const isBusy = record.flattenedTo !== '' || record.flattening > 0 || base.flattenedTo !== '';
  return !isBusy && !waitsForLoan(transaction, tree);
}

/** See 'begin-flatten'. */
export function beginFlatten(
  { transaction }: Context,
  { tree, base }: Of<'begin-flatten'>,
): OperationAnswer {
  const [above, below] = [
    { transaction, volume: tree },
    { transaction, volume: base },
  ];
  if (!mayFlatten(transaction, tree) || volumeOf(above).baseVolume !== base) return {};
  changeVolume(above, { flattenedTo: keyText(FIRST_KEY) });
  changeVolume(below, { flattening: volumeOf(below).flattening + 1 });
  return {};
}

/** See 'flatten'. */
export function flatten(shard: Context, operation: Of<'flatten'>): OperationAnswer {
  const { tree, base, from, to, keys } = operation;
  const end = base === 0 ? WHITEOUTS_END : COPIES_END;
  checkOrder(operation, end);
  const context = { ...shard, volume: tree };
  const record = context.transaction.read(VOLUME, volumeKey(tree));
  if (record?.baseVolume !== base || record.flattenedTo !== keyText(from)) return {};
  let cost = 0;
  for (const bare of keys) {
    if (cost >= COST_MAX) {
      changeVolume(context, { flattenedTo: keyText(bare) });
      return {};
    }
    const key = keyIn(tree, bare);
    if (base === 0) context.transaction.remove(WHITEOUT, whiteoutKey(key));
    else cost += copyUp(context, key);
  }
  if (Buffer.compare(to, end) < 0) changeVolume(context, { flattenedTo: keyText(to) });
  else if (base === 0) changeVolume(context, { flattenedTo: '' });
  else rebase(context);
  return {};
}

/** A key that came twice would have its chunks counted twice. */
function checkOrder({ from, to, keys }: Of<'flatten'>, end: Uint8Array): void {
  const ascending = [...keys, to].every((key, at) =>
    at === 0 ? Buffer.compare(from, key) <= 0 : Buffer.compare(keys[at - 1] as Uint8Array, key) < 0,
  );
  const isInside = Buffer.compare(FIRST_KEY, from) <= 0 && Buffer.compare(to, end) <= 0;
  if (!ascending || !isInside) throw new HoldfastError('BAD_REQUEST', 'the keys are out of order');
}

/** Moves a tree on to the base of its base. If there is none, its whiteouts are deleted next. */
function rebase(context: Context): void {
  const record = volumeOf(context);
  const { baseVolume, baseGeneration } = volumeOf({ ...context, volume: record.baseVolume });
  if (baseVolume !== 0) addClone(context, { base: baseVolume, baseGeneration, by: context.volume });
  changeVolume(context, {
    baseVolume,
    baseGeneration,
    flattenedTo: baseVolume === 0 ? keyText(FIRST_KEY) : '',
    finishedCuts: record.finishedCuts + 1,
  });
  releaseBase(context, record);
}
