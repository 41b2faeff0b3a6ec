/** Decides whether a chunk is to have copies or parts, and by which steps it gets there safely. Pure. */
import { recordBytes } from '@holdfast/chunk-store';
import {
  assignParts,
  type CopyOrPart,
  codeForLength,
  codeText,
  type ErasureCode,
  failureDomains,
  partLength,
  rulingCode,
  widestCode,
  widthOf,
} from '@holdfast/protocol';

/** What the first replica knows of a chunk by its own record. */
export interface ChunkWish {
  readonly length: number;
  /** Bytes that one copy takes, which is less if it is compressed. */
  readonly copyBytes: number;
  /** Copies that it is to have while it has no parts. */
  readonly replicas: number;
  /** Parity parts that its volumes ask for. 0: copies. Undefined: that is not known. */
  readonly erasure: number | undefined;
  readonly isCold: boolean;
}

/** The form that a chunk is to have. */
export type ChunkGoal = ErasureCode | 'copies';

/** What each place of the row has that is sound. */
export type HeldRow = readonly (CopyOrPart | undefined)[];

/** What one place gets: the part of an index, a copy, or nothing. */
export interface ConversionStep {
  readonly place: number;
  readonly to: number | 'copy' | 'nothing';
}

/** The next steps towards a goal. */
export interface ConversionPhase {
  readonly steps: readonly ConversionStep[];
  /** They take something away. So all places must have been read in full, and the steps are taken in their order. */
  readonly isFinal: boolean;
}

type Hosts = readonly { readonly zone: string }[];

/** Whether the first places of a row can have a part each. They must not share a zone, unless the whole cluster does. */
export function fitsRow(code: ErasureCode, row: Hosts, cluster: Hosts): boolean {
  const width = widthOf(code);
  const isZoned = cluster.some(({ zone }) => zone !== cluster[0]?.zone);
  const zones = new Set(row.slice(0, width).map(({ zone }) => zone)).size;
  return width <= failureDomains(cluster) && (isZoned ? zones : row.length) >= width;
}

/**
 * A chunk keeps its code while that fits and has enough parity. The way to another code leads through copies. `cluster`: the hosts
 * that take data.
 */
export function goalOf(
  wish: ChunkWish,
  held: HeldRow,
  { row, cluster }: { readonly row: Hosts; readonly cluster: Hosts },
): ChunkGoal {
  const { erasure, length } = wish;
  const sound = held.filter((one) => one !== undefined);
  const present = rulingCode(sound);
  if (present !== undefined) {
    const hasCopy = sound.some(({ part }) => part === undefined);
    const isWanted = erasure === undefined ? !hasCopy : erasure > 0 && erasure <= present.parity;
    return isWanted && fitsRow(present, row, cluster) ? present : 'copies';
  }
  const widest = wish.isCold ? widestCode(cluster, erasure ?? 0) : undefined;
  const code = widest && codeForLength(widest, length);
  if (code === undefined || !fitsRow(code, row, cluster)) return 'copies';
  const parts = Array.from({ length: widthOf(code) }, (_, index) =>
    recordBytes(partLength({ ...code, length }, index)),
  );
  return parts.reduce((sum, bytes) => sum + bytes) < wish.replicas * wish.copyBytes
    ? code
    : 'copies';
}

/**
 * First each place that is to keep the chunk gets what it lacks, which takes nothing away. A copy contains every part, so from then on
 * the chunk is as safe as its goal, whichever of the final steps are taken. Those begin with the last place, whose copy may be about
 * to be handed over. Undefined if the chunk is as it should be.
 */
export function nextPhase(
  goal: ChunkGoal,
  held: HeldRow,
  replicas: number,
): ConversionPhase | undefined {
  const indexes = goal === 'copies' ? [] : assignParts(goal, held);
  const count = goal === 'copies' ? replicas : indexes.length;
  const steps = held.flatMap((one, place): (ConversionStep & { isFinal: boolean }) | [] => {
    const isCopy = one !== undefined && one.part === undefined;
    if (goal === 'copies' && isCopy) return [];
    if (place >= count) return one === undefined ? [] : { place, to: 'nothing', isFinal: true };
    const index = indexes[place];
    if (goal === 'copies' || index === undefined) return { place, to: 'copy', isFinal: false };
    const isRight = one?.part?.index === index && codeText(one.part) === codeText(goal);
    return isRight ? [] : { place, to: index, isFinal: isCopy };
  });
  if (steps.length === 0) return undefined;
  const adding = steps.filter(({ isFinal }) => !isFinal);
  return adding.length > 0
    ? { steps: adding, isFinal: false }
    : { steps: steps.toReversed(), isFinal: true };
}
