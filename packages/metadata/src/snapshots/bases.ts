/** The chain of bases below a clone, or below a tree that a rollback has made. */
import type { VolumeNumber } from '@holdfast/protocol';
import { volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import type { StateReader } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { allTrees, presentTree } from './trees.ts';

/** The bases of a tree, nearest first. A tree that is gone has none. */
export function basesOf(transaction: Transaction, tree: VolumeNumber): VolumeNumber[] {
  const bases: VolumeNumber[] = [];
  for (let at = tree; ;) {
    at = transaction.read(VOLUME, volumeKey(at))?.baseVolume ?? (0 as VolumeNumber);
    if (at === 0) return bases;
    bases.push(at);
  }
}

/** The bases of a volume's trees that belong to destroyed volumes. No other volume lists their chunks. */
export function abandonedBasesOf(transaction: Transaction, home: VolumeNumber): VolumeNumber[] {
  const bases = new Set(allTrees(transaction, home).flatMap((tree) => basesOf(transaction, tree)));
  return [...bases].filter((base) => {
    const owner = transaction.read(VOLUME, volumeKey(base))?.home || base;
    return transaction.read(VOLUME, volumeKey(presentTree(transaction, owner))) === undefined;
  });
}

/**
 * Runs `read`, and again whenever one of the trees has got other bases meanwhile. A scan may have passed a tree before a record
 * was copied into it, and reached the base after that was deleted.
 */
export async function onSameBases<T>(
  state: StateReader,
  trees: readonly VolumeNumber[],
  read: () => T | Promise<T>,
): Promise<T> {
  const chains = (): string => {
    const transaction = new Transaction(state);
    return trees.map((tree) => basesOf(transaction, tree).join()).join(' ');
  };
  for (;;) {
    const before = chains();
    try {
      const result = await read();
      if (chains() === before) return result;
    } catch (error) {
      if (chains() === before) throw error;
    }
  }
}
