/** How a cold chunk is cut into data and parity parts, and which cut a cluster can keep. See docs/decisions/0062-erasure-coding.md. */
import { LIMITS } from '../limits.ts';
import { bytesText, countText } from '../text/texts.ts';

/** A wider code saves little more, and makes each repair read more. */
export const DATA_PARTS_MAX = 4;
/** The two sums of RAID 6. */
export const PARITY_PARTS_MAX = 2;

const BLOCK_BYTES = LIMITS.checksumBlockBytes;

/** Any `data` of the `data + parity` parts give the chunk. */
export interface ErasureCode {
  readonly data: number;
  readonly parity: number;
}

/** One part of a code. The data parts come first, and are the chunk's bytes in order. */
export interface PartLabel extends ErasureCode {
  readonly index: number;
}

/** What a peer has of a chunk beside the bytes of its part. The error ERASURE_CODED carries it as its `detail`. */
export interface ChunkPart extends PartLabel {
  /** Bytes of the whole chunk. */
  readonly length: number;
  /** CRC-32 of each 64 KiB block of the whole chunk, as its writer made them. */
  readonly blocks: readonly number[];
  /** Copies that the parts stand in for. */
  readonly replicas: number;
}

/** What a peer still has to convert, in bytes of chunks. Each chunk is counted by one peer. */
export interface ConversionProgress {
  readonly toPartsBytes: number;
  readonly toCopiesBytes: number;
  /** Among the latter: those that have more parts than hosts are left for them. */
  readonly degradedBytes: number;
  /** Those that will get parts when they are cold. */
  readonly warmBytes?: number | undefined;
}

/** Some bytes of a chunk, or of a part. */
interface Span {
  readonly offset: number;
  readonly length: number;
}

/** What the sizes of a chunk's parts follow from. `length`: of the whole chunk. */
export type PartShape = Pick<ChunkPart, 'data' | 'length'>;

/** The number of parts. */
export function widthOf({ data, parity }: ErasureCode): number {
  return data + parity;
}

/** As people write it: '4+2'. Parts fit together if this is equal. */
export function codeText({ data, parity }: ErasureCode): string {
  return `${data}+${parity}`;
}

/** Bytes of the chunk from one data part to the next. They are whole blocks, so the chunk's checksums hold for what is rebuilt. */
export function strideOf({ data, length }: PartShape): number {
  return Math.ceil(length / BLOCK_BYTES / data) * BLOCK_BYTES;
}

/** Bytes of a part. Only the last data part is shorter than the others: the sums count zeros for the rest. */
export function partLength(shape: PartShape, index: number): number {
  const stride = strideOf(shape);
  return index < shape.data ? Math.min(stride, shape.length - index * stride) : stride;
}

/** A range of the chunk, cut where one data part ends and the next begins. Offsets are those of the chunk. */
export function piecesOf(shape: PartShape, { offset, length }: Span): (Span & { index: number })[] {
  const stride = strideOf(shape);
  const pieces = [];
  for (let at = offset; at < offset + length;) {
    const index = Math.floor(at / stride);
    const end = Math.min(offset + length, (index + 1) * stride);
    pieces.push({ index, offset: at, length: end - at });
    at = end;
  }
  return pieces;
}

/** The whole blocks of each part from which a range of the chunk can be rebuilt. A short part ends earlier. */
export function stripeOf(shape: PartShape, range: Span): Span {
  const stride = strideOf(shape);
  const start = range.offset % stride;
  if (start + range.length > stride) return { offset: 0, length: stride };
  const offset = start - (start % BLOCK_BYTES);
  return { offset, length: Math.ceil((start + range.length - offset) / BLOCK_BYTES) * BLOCK_BYTES };
}

/** How many of these hosts can fail apart: their zones, or the hosts themselves if all are in one. */
export function failureDomains(hosts: readonly { readonly zone: string }[]): number {
  const zones = new Set(hosts.map(({ zone }) => zone)).size;
  return zones > 1 ? zones : hosts.length;
}

/** The widest code that has one part in each failure domain. Undefined if those are too few. */
export function widestCode(
  hosts: readonly { readonly zone: string }[],
  parity: number,
): ErasureCode | undefined {
  const data = Math.min(DATA_PARTS_MAX, failureDomains(hosts) - parity);
  return parity > 0 && data >= 2 ? { data, parity } : undefined;
}

/** The code for a chunk of so many bytes: narrower where a data part would be empty. Undefined for a chunk of one block. */
export function codeForLength(widest: ErasureCode, length: number): ErasureCode | undefined {
  const data = Math.ceil(length / strideOf({ data: widest.data, length }));
  return data >= 2 ? { data, parity: widest.parity } : undefined;
}

/** Why these hosts cannot keep parts, as half a sentence. Undefined if they can. */
export function whyNoCode(
  hosts: readonly { readonly zone: string }[],
  parity: number,
): string | undefined {
  if (parity === 0 || widestCode(hosts, parity) !== undefined) return undefined;
  const domains = failureDomains(hosts);
  const unit = domains === hosts.length ? 'host' : 'zone';
  return `erasure=${parity} needs ${parity + 2} ${unit}s that keep data, and the cluster has ${countText(domains, unit)}`;
}

/** Adds up what peers have told. Undefined if there is nothing to convert. */
export function sumOfConversions(
  all: readonly (ConversionProgress | undefined)[],
): ConversionProgress | undefined {
  const sum = (key: keyof ConversionProgress) =>
    all.reduce((bytes, one) => bytes + (one?.[key] ?? 0), 0);
  const [toPartsBytes, toCopiesBytes] = [sum('toPartsBytes'), sum('toCopiesBytes')];
  const [degradedBytes, warmBytes] = [sum('degradedBytes'), sum('warmBytes')];
  if (toPartsBytes + toCopiesBytes + warmBytes === 0) return undefined;
  return { toPartsBytes, toCopiesBytes, degradedBytes, warmBytes };
}

/** The bytes that can be converted now. */
export function dueBytesOf(progress: ConversionProgress | undefined): number {
  return progress === undefined ? 0 : progress.toPartsBytes + progress.toCopiesBytes;
}

/** For people: '3 GiB are still to be erasure-coded'. */
export function conversionText(progress: ConversionProgress): string {
  const { toPartsBytes, toCopiesBytes, warmBytes = 0 } = progress;
  return [
    ...(toPartsBytes > 0 ? [`${bytesText(toPartsBytes)} are still to be erasure-coded`] : []),
    ...(toCopiesBytes > 0 ? [`${bytesText(toCopiesBytes)} are to get their copies again`] : []),
    ...(warmBytes > 0 ? [`${bytesText(warmBytes)} will be erasure-coded when they are cold`] : []),
  ].join(', and ');
}
