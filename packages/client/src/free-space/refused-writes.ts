/** Keeps retries of a refused write from filling the disks. Each could leave chunks for a day. */
import {
  type ErrorCode,
  HoldfastError,
  type NodeReference,
  type PlacedBytes,
  type RequestContext,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { Session, VolumeAddress } from '../session/session.ts';

/** Milliseconds for which a quota that has refused mapped pages is expected to do so again. */
const AT_QUOTA_MS = 600_000;

/** Refusals that an empty write would not get, so probing with one is useless. */
const OF_ONE_WRITE: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'CHUNK_FREED',
  'EAGAIN',
  'EDQUOT',
]);

/** Remembers which volumes have refused writes, so that the next ones are checked before their bytes are stored. */
export class RefusedWrites {
  readonly #session: Pick<Session, 'view'>;
  readonly #refusing = new Set<VolumeNumber>();
  readonly #atQuotaUntilMs = new Map<VolumeNumber, number>();

  constructor(session: Pick<Session, 'view'>) {
    this.#session = session;
  }

  /** Records a refused write. */
  note(volume: VolumeNumber, code: ErrorCode, { isMapped }: { readonly isMapped: boolean }): void {
    if (!OF_ONE_WRITE.has(code)) this.#refusing.add(volume);
    if (isMapped && code === 'EDQUOT')
      this.#atQuotaUntilMs.set(volume, performance.now() + AT_QUOTA_MS);
  }

  /** Whether the next write needs {@link checkShard}. */
  isRefusing(volume: VolumeNumber): boolean {
    return this.#refusing.has(volume);
  }

  /** Tries an empty write, and throws its refusal. */
  async checkShard(volume: VolumeNumber, writeNothing: () => Promise<unknown>): Promise<void> {
    await writeNothing();
    this.#refusing.delete(volume);
  }

  /** Whether mapped pages need {@link checkSpace} under a write delegation. */
  isAtQuota(volume: VolumeNumber): boolean {
    return performance.now() < (this.#atQuotaUntilMs.get(volume) ?? 0);
  }

  /**
   * Throws EAGAIN if the pages fill more holes than the quota allows. If they were refused locally
   * after being stored, the shard would never learn of their chunks. Pages that fit must pass,
   * because without a write delegation each changed range is written separately.
   */
  async checkSpace(
    address: VolumeAddress,
    { ino }: NodeReference,
    pieces: readonly PlacedBytes[],
    { signal }: RequestContext,
  ): Promise<void> {
    let addedBytes = 0;
    for (const { offset, bytes } of pieces) {
      const view = { view: 'extents', ino, offset, length: bytes.length } as const;
      const { extents } = await this.#session.view(address, view, signal);
      for (const { source, length } of extents)
        if (source.kind === 'zero' && !source.allocated) addedBytes += length;
    }
    if (addedBytes === 0) return;
    const { usedBytes, quotaBytes } = await this.#session.view(address, { view: 'space' }, signal);
    if (quotaBytes > 0 && usedBytes + addedBytes > quotaBytes)
      throw new HoldfastError('EAGAIN', 'the shard has to judge it');
  }
}
