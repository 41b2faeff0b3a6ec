/** How records keep what was cut off a file and is still to be deleted. */

/** Regions [from, to) that were cut off at once. Those with an epoch below the cut's are dead. */
export interface ContentCut {
  readonly from: number;
  readonly to: number;
  readonly epoch: number;
  /** The volume's generation at the cut. Later generations do not see what was cut off. */
  readonly generation: number;
}

/** A cut as stored. Generation 1 is the default and is omitted. */
type StoredCut = [number, number, number, number?];

/** Cuts as they are stored. */
export const packCuts = (cuts: readonly ContentCut[]): StoredCut[] =>
  cuts.map(({ from, to, epoch, generation }) =>
    generation === 1 ? [from, to, epoch] : [from, to, epoch, generation],
  );

/** The reverse of {@link packCuts}. */
export const unpackCuts = (stored: StoredCut[]): ContentCut[] =>
  stored.map(([from, to, epoch, generation = 1]) => ({ from, to, epoch, generation }));
