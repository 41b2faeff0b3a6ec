/** Bounds the memory that written bytes take in all held volumes together: each keeps them among its records. */
import type { Operation, VolumeNumber } from '@holdfast/protocol';
import { cachedBytesDropped } from '@holdfast/wire';
import { leaveRefusal } from './outcomes.ts';
import { bytesOf } from './steps.ts';

/** Bytes that volumes may keep beside the one that is being written, which has a bound of its own. */
const OTHERS_BYTES_MAX = 32 * 2 ** 20;
/** Bytes that are written between two looks at all volumes. */
const LOOK_BYTES = 2 ** 20;

/** Counts what is written to held volumes without a chunk, and has those with the most forget it. */
export class HeldBytes {
  readonly #forget: (volume: VolumeNumber) => Promise<void>;
  readonly #written = new Map<VolumeNumber, number>();
  #sinceLook = 0;

  /** `forget` sends the changes of a volume, and drops its records. */
  constructor(forget: (volume: VolumeNumber) => Promise<void>) {
    this.#forget = forget;
  }

  /** To be told of each change of a held volume. */
  count(volume: VolumeNumber, operation: Operation): void {
    if (operation.op !== 'write-extents') return;
    const bytes = bytesOf(operation.extents.filter(({ source }) => source.kind === 'inline'));
    this.#written.set(volume, (this.#written.get(volume) ?? 0) + bytes);
    this.#sinceLook += bytes;
    if (this.#sinceLook < LOOK_BYTES) return;
    this.#sinceLook = 0;
    let kept = 0;
    for (const [other, written] of [...this.#written].sort(([, a], [, b]) => a - b)) {
      if (other !== volume) kept += written;
      if (other === volume || kept <= OTHERS_BYTES_MAX) continue;
      this.#written.delete(other);
      this.#forget(other).then(() => cachedBytesDropped(written), leaveRefusal);
    }
  }
}
