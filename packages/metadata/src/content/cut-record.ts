/** How records keep what was cut off a file and is still to be deleted. */

/** Regions [from, to) that were cut off in one go: those with an epoch below this one are dead. */
export interface ContentCut {
  readonly from: number;
  readonly to: number;
  readonly epoch: number;
  /** The volume's generation at the cut: what was cut off is seen by no later one. */
  readonly generation: number;
}

/** A cut as stored; those made before there were snapshots are of generation 1 and do not say so. */
type StoredCut = [number, number, number, number?];

/** Cuts as they are stored. */
export const packCuts = (cuts: readonly ContentCut[]): StoredCut[] =>
  cuts.map(({ from, to, epoch, generation }) =>
    generation === 1 ? [from, to, epoch] : [from, to, epoch, generation],
  );

/** The reverse of {@link packCuts}. */
export const unpackCuts = (stored: StoredCut[]): ContentCut[] =>
  stored.map(([from, to, epoch, generation = 1]) => ({ from, to, epoch, generation }));
