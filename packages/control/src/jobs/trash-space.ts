/** Decides when the operator is told that the trash holds space which is needed. */
import type { RemovedVolume } from '@holdfast/protocol';

/** Bytes that a peer has for data. */
export interface PeerDataSpace {
  readonly totalBytes: number;
  readonly freeBytes: number;
}

/** Free space of a peer below which it is short: a share of all that it has, or bytes, whichever is less. */
const FREE_SHARE_MIN = 0.2;
const FREE_BYTES_MIN = 20 * 2 ** 30;

/** Whether a peer is short of space. */
export function isSpaceLow(spaces: readonly PeerDataSpace[]): boolean {
  return spaces.some(
    ({ totalBytes, freeBytes }) =>
      freeBytes < Math.min(totalBytes * FREE_SHARE_MIN, FREE_BYTES_MIN),
  );
}

/** Of the peers that say it and take data: a drained one or a witness gains nothing by what is deleted. */
export function spacesOf(
  peers: readonly {
    readonly space?: PeerDataSpace | undefined;
    readonly isDrained?: boolean | undefined;
    readonly isWitness?: boolean | undefined;
  }[],
): readonly PeerDataSpace[] {
  return peers
    .filter(({ isDrained, isWitness }) => isDrained !== true && isWitness !== true)
    .flatMap(({ space }) => space ?? []);
}

/** Adds to what is told of a volume that went to the trash that its space is needed. */
export function withSpaceLow(
  removed: RemovedVolume,
  spaces: readonly PeerDataSpace[],
): RemovedVolume {
  return removed.until !== undefined && isSpaceLow(spaces)
    ? { ...removed, isSpaceLow: true }
    : removed;
}
