/** Chooses the trees that a shard's leader flattens, and the keys of each step. It only reads. */
import type { Operation, VolumeNumber } from '@holdfast/protocol';
import { treeAfter } from '../content/chunk-use.ts';
import { keyFromText, keyText } from '../format/key-text.ts';
import {
  bareKey,
  keyIn,
  snapshotKey,
  versionsKey,
  volumeKey,
  whiteoutKey,
} from '../format/keys.ts';
import { SNAPSHOT, VOLUME } from '../format/records.ts';
import { countersOf } from '../sessions/counters.ts';
import { basesOf } from '../snapshots/bases.ts';
import { pinsOf } from '../snapshots/pins.ts';
import type { StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';
import { COPIES_END, mayFlatten, WHITEOUTS_END } from './flatten.ts';

type Step = Extract<Operation, { op: 'begin-flatten' | 'flatten' }>;

/** The bases that a volume keeps. With one, a clone of a snapshot takes no space until it changes. */
const BASES_KEPT = 1;
/** With more bases than this, a tree that only snapshots show is flattened too, and no tree waits for others. */
const BASES_TOLERATED = 8;
/** Keys that one step takes from each table of the base. */
const KEYS_MAX = 512;

/** The tables in which a tree has keys of head records: how each makes its key, and the bytes before the head's kind. */
const HEADS = { keyOf: (head: Uint8Array) => head, prefix: 0 };
const VERSIONS = { keyOf: versionsKey, prefix: 1 };
const WHITEOUTS = { keyOf: whiteoutKey, prefix: 1 };

/** The next step of a tree that is being flattened, with about `count` keys; undefined for any other tree. */
export async function flattenStep(
  state: StateSource,
  tree: VolumeNumber,
  count = KEYS_MAX,
): Promise<Step | undefined> {
  const record = new Transaction(state).read(VOLUME, volumeKey(tree));
  if (record === undefined || record.flattenedTo === '') return undefined;
  const { baseVolume: base, flattenedTo } = record;
  const from = Uint8Array.from(keyFromText(flattenedTo));
  // In this order: a head that is deleted meanwhile is found twice, and never missed.
  const [source, tables] = base === 0 ? [tree, [WHITEOUTS]] : [base, [HEADS, VERSIONS, WHITEOUTS]];
  let to = base === 0 ? WHITEOUTS_END : COPIES_END;
  const found = new Set<string>();
  for (const { keyOf, prefix } of tables) {
    let left = count;
    const range = [keyOf(keyIn(source, from)), keyOf(keyIn(source, to))] as const;
    for await (const [key] of state.scan(...range, count + 1)) {
      const bare = bareKey(key).subarray(prefix);
      if (left-- > 0) found.add(keyText(bare));
      else to = Uint8Array.from(bare);
    }
  }
  const end = keyText(to);
  const keys = [...found].filter((text) => text < end).sort();
  const bytes = keys.map((text) => Uint8Array.from(keyFromText(text)));
  return { op: 'flatten', tree, base, from, to, keys: bytes };
}

/**
 * Flattens one tree after the other, lower ones first: that often leaves nothing to do for those above. What it remembers only
 * saves time, so a new leader begins with a new planner.
 */
export class FlattenPlanner {
  readonly #state: StateSource;
  /** The trees that have a base, or are being flattened; undefined until they are searched for. */
  #trees: VolumeNumber[] | undefined;
  /** The trees that are being flattened, in the order of their turns; undefined until all are looked at again. */
  #busy: VolumeNumber[] | undefined;
  /** Trees that have copied a base, and go on even if a rollback closes them. */
  #begun = new Set<VolumeNumber>();

  constructor(state: StateSource) {
    this.#state = state;
  }

  /** Something may have to be flattened now. `isNewTree`: a clone or a rollback was made. */
  lookAgain(isNewTree: boolean): void {
    if (isNewTree) this.#trees = undefined;
    this.#busy = undefined;
  }

  /** The next command; undefined if there is nothing to do until {@link lookAgain}. */
  async next(): Promise<Step | undefined> {
    if (countersOf(new Transaction(this.#state)).level < 4) return undefined;
    for (;;) {
      while (this.#trees === undefined) await this.#search();
      if (this.#busy === undefined) {
        const { busy, begin } = this.#choose(this.#trees);
        if (begin !== undefined) return begin;
        this.#busy = busy;
      }
      const tree = this.#busy.shift();
      if (tree === undefined) return undefined;
      this.#busy.push(tree);
      const step = await flattenStep(this.#state, tree);
      if (step !== undefined) return step;
      this.#busy = undefined;
    }
  }

  async #search(): Promise<void> {
    // Set first, so that a tree which is made during the search causes another one.
    const found: VolumeNumber[] = [];
    this.#trees = found;
    try {
      let tree = await treeAfter(this.#state, 0 as VolumeNumber);
      for (; tree !== undefined; tree = await treeAfter(this.#state, tree)) {
        const record = new Transaction(this.#state).read(VOLUME, volumeKey(tree));
        if (record && (record.baseVolume !== 0 || record.flattenedTo !== '')) found.push(tree);
      }
    } catch (error) {
      this.#trees = undefined;
      throw error;
    }
  }

  /** The trees that are being flattened, and another one that should begin. */
  #choose(trees: readonly VolumeNumber[]): { busy: VolumeNumber[]; begin?: Step } {
    const transaction = new Transaction(this.#state);
    const busy = trees.filter((tree) => transaction.read(VOLUME, volumeKey(tree))?.flattenedTo);
    const due = trees.filter((tree) => isDue(transaction, tree, this.#begun.has(tree)));
    this.#begun = this.#begun.intersection(new Set(due));
    const [first] = due
      .map((tree) => ({ tree, bases: basesOf(transaction, tree) }))
      .filter(({ tree, bases }) => {
        const nearestBusy = bases.findIndex((base) => busy.includes(base));
        const isUrgent = (nearestBusy < 0 ? bases.length : nearestBusy) > BASES_TOLERATED;
        const hasTurn = busy.length === 0 || this.#begun.has(tree) || isUrgent;
        return hasTurn && mayFlatten(transaction, tree);
      })
      .sort((a, b) => a.bases.length - b.bases.length);
    if (first === undefined) return { busy };
    const { tree, bases } = first;
    this.#begun.add(tree);
    return { busy, begin: { op: 'begin-flatten', tree, base: bases[0] as VolumeNumber } };
  }
}

/**
 * Whether a tree keeps a removed snapshot, or has so many bases that reads are slow. A closed tree without snapshots of its own is
 * only a base: it goes when those above it have copied it.
 */
function isDue(transaction: Transaction, tree: VolumeNumber, hasBegun: boolean): boolean {
  const record = transaction.read(VOLUME, volumeKey(tree));
  if (record === undefined || record.baseVolume === 0) return false;
  const { isClosed, baseVolume, baseGeneration } = record;
  const isNamed = (of: VolumeNumber, generation: number): boolean =>
    transaction.read(SNAPSHOT, snapshotKey(of, generation))?.removed === false;
  if (isClosed && !pinsOf(transaction, tree).some((pin) => isNamed(tree, pin))) return false;
  if (!isNamed(baseVolume, baseGeneration)) return true;
  return basesOf(transaction, tree).length > (isClosed && !hasBegun ? BASES_TOLERATED : BASES_KEPT);
}
