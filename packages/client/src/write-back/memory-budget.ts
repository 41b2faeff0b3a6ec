/** Bounds the total memory of records under write delegations, and of the written bytes in them. */
import { budgeted } from '@holdfast/memory/budget';
import { cachedBytesDropped } from '@holdfast/memory/v8-garbage-collection';
import type { Operation, VolumeNumber } from '@holdfast/protocol';
import { LRUCache } from 'lru-cache';
import { leaveRefusal } from './outcomes.ts';
import { bytesOf } from './steps.ts';

/** Bytes of the records of all volumes. */
const RECORDS_BYTES_MAX = budgeted(128 * 2 ** 20);
/** Limit on written bytes in all volumes but the one being written, which has its own limit. */
const OTHERS_BYTES_MAX = budgeted(32 * 2 ** 20);
/** Bytes written between two checks of all volumes. */
const LOOK_BYTES = 2 ** 20;

/**
 * Evicts the records of the least recently used volumes, and of those with the most inline bytes.
 */
export class MemoryBudget {
  readonly #forget: (volume: VolumeNumber) => Promise<void>;
  readonly #written = new Map<VolumeNumber, number>();
  readonly #known = new LRUCache<VolumeNumber, number>({
    maxSize: RECORDS_BYTES_MAX,
    sizeCalculation: (bytes) => Math.min(bytes + 1, RECORDS_BYTES_MAX),
    disposeAfter: (_bytes, volume, reason) => {
      if (reason === 'evict') this.#forget(volume).catch(leaveRefusal);
    },
  });
  #sinceLook = 0;

  /** `forget` sends the changes of a volume, and drops its records. */
  constructor(forget: (volume: VolumeNumber) => Promise<void>) {
    this.#forget = forget;
  }

  /** Call whenever a volume is used, with the size of its records. */
  used(volume: VolumeNumber, knownBytes: number): void {
    if (this.#known.get(volume) !== knownBytes) this.#known.set(volume, knownBytes);
  }

  /** Evicts the records of all volumes. */
  empty(): void {
    this.#written.clear();
    while (this.#known.size > 0) this.#known.pop();
  }

  /** Call for each change under a write delegation. */
  count(volume: VolumeNumber, operation: Operation): void {
    const bytes = writtenBy(operation);
    if (bytes === 0) return;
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

function writtenBy(operation: Operation): number {
  if (operation.op === 'set-xattr') return operation.value.length;
  if (operation.op !== 'write-extents') return 0;
  return bytesOf(operation.extents.filter(({ source }) => source.kind === 'inline'));
}
