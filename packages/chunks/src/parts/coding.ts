/** Cuts a chunk into its parts, and puts ranges of it together again. Pure. */
import { matches } from '@holdfast/durable/checksummed-blocks';
import {
  type ChunkPart,
  codeText,
  type ErasureCode,
  HoldfastError,
  LIMITS,
  partLength,
  piecesOf,
  strideOf,
  stripeOf,
} from '@holdfast/protocol';
import type { Range } from '../copy-on-this-host.ts';
import { recoverParts, sumOfParts } from './parity.ts';

/** What one host gives towards a range of a chunk: the stripe of its part, or, if it has a copy, the range itself. */
export interface ChunkShare {
  readonly part?: ChunkPart | undefined;
  readonly bytes: Uint8Array;
}

type Span = Omit<Range, 'chunk'>;
type PartShare = ChunkShare & { readonly part: ChunkPart };

/** All parts, in the order of their indexes. The sums are checked by using them: throws CORRUPT if the machine has miscalculated. */
export function splitChunk(bytes: Uint8Array, code: ErasureCode): Uint8Array[] {
  const stride = strideOf({ ...code, length: bytes.length });
  const data = Array.from({ length: code.data }, (_, index) =>
    bytes.subarray(index * stride, (index + 1) * stride),
  );
  const sums = Array.from({ length: code.parity }, (_, which) => sumOfParts(which, data, stride));
  const without = data.map((part, index) => (index < code.parity ? undefined : part));
  const again = recoverParts(without, sums, stride);
  if (data.some((part, at) => Buffer.compare(part, again[at]!.subarray(0, part.length)) !== 0))
    throw new HoldfastError('CORRUPT', 'the parity of a chunk came out wrong; test the memory');
  return [...data, ...sums];
}

/** Collects shares until they give a range. What is rebuilt is compared with the checksums of the chunk's writer. */
export class ShareCollector {
  readonly #range: Span;
  /** By code, and by index. */
  readonly #codes = new Map<string, Map<number, PartShare>>();

  constructor(range: Span) {
    this.#range = range;
  }

  /** The fewest further parts that could do, 1 or more. */
  get lacking(): number {
    const counts = this.#codes.values().map((shares) => {
      const [first] = shares.values();
      return (first?.part.data ?? 0) - shares.size;
    });
    return Math.max(1, Math.min(...counts, Number.MAX_SAFE_INTEGER));
  }

  /** The range, as soon as it can be had. */
  add({ part, bytes }: ChunkShare): Uint8Array | undefined {
    if (part === undefined) return bytes.length === this.#range.length ? bytes : undefined;
    const { offset, length } = stripeOf(part, this.#range);
    const expected = Math.max(0, Math.min(length, partLength(part, part.index) - offset));
    if (bytes.length !== expected) return undefined;
    const shares = this.#codes.getOrInsert(codeText(part), new Map());
    shares.delete(part.index);
    // All sets without the new one have been tried.
    for (const others of subsets([...shares.values()], part.data - 1)) {
      const range = rebuilt([{ part, bytes }, ...others], this.#range);
      if (range !== undefined) return range;
    }
    shares.set(part.index, { part, bytes });
    return undefined;
  }
}

function subsets<T>(items: readonly T[], size: number): T[][] {
  if (size === 0) return [[]];
  return items.flatMap((item, at) =>
    subsets(items.slice(at + 1), size - 1).map((rest) => [item, ...rest]),
  );
}

/** From as many different parts as the code has data parts. Undefined if a checksum does not match. */
function rebuilt(
  shares: readonly [PartShare, ...PartShare[]],
  range: Span,
): Uint8Array | undefined {
  const [{ part: shape }] = shares;
  const [stride, stripe] = [strideOf(shape), stripeOf(shape, range)];
  const given = Array.from(
    { length: shape.data + shape.parity },
    (_, index) => shares.find(({ part }) => part.index === index)?.bytes,
  );
  const data = recoverParts(given.slice(0, shape.data), given.slice(shape.data), stripe.length);
  const bytes = Buffer.allocUnsafeSlow(range.length);
  for (const { index, offset, length } of piecesOf(shape, range)) {
    const start = index * stride + stripe.offset;
    const blocks = data[index]!.subarray(0, shape.length - start);
    const isKnown = given[index] !== undefined;
    if (!isKnown && !matches(blocks, shape.blocks, start / LIMITS.checksumBlockBytes))
      return undefined;
    bytes.set(blocks.subarray(offset - start, offset - start + length), offset - range.offset);
  }
  return bytes;
}
