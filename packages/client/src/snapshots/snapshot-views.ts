/** Reads metadata as it was at a snapshot. */
import {
  HoldfastError,
  LIMITS,
  ROOT_INODE,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { Volumes } from '../admin/volumes.ts';
import { addressOf } from '../file-system/file-data.ts';
import type { Session, VolumeAddress } from '../session/session.ts';
import type { SnapshotNumbers } from './snapshot-numbers.ts';

/**
 * Milliseconds after its last successful query for which a snapshot is assumed to exist. Its
 * contents never change, so this only delays when programs with an open file or directory in it
 * notice its removal.
 */
const TRUST_MS = LIMITS.sessionTrustMs;

/** What {@link SnapshotViews} works with. */
export interface SnapshotViewsOptions {
  readonly session: Pick<Session, 'view'>;
  readonly volumes: Pick<Volumes, 'byNumber'>;
  readonly numbers: SnapshotNumbers;
  /** Milliseconds of a clock that never goes back. */
  readonly nowMs: () => number;
}

/**
 * Queries snapshots as the session queries volumes, under the numbers that the mount gave them. So
 * everything that is keyed by volume and inode is keyed by snapshot too.
 */
export class SnapshotViews implements Pick<Session, 'view'> {
  readonly #options: SnapshotViewsOptions;
  /**
   * When each snapshot's last successful query was sent. The count of snapshot numbers bounds it.
   */
  readonly #seenAtMs = new Map<VolumeNumber, number>();

  constructor(options: SnapshotViewsOptions) {
    this.#options = options;
  }

  /** The record of a snapshot's volume, under the snapshot's number. ESTALE when the volume is gone. */
  async record(number: VolumeNumber, signal?: AbortSignal): Promise<VolumeRecord> {
    const { volume } = this.#options.numbers.keyOf(number);
    return { ...(await this.#options.volumes.byNumber(volume, signal)), number };
  }

  /** Queries a snapshot. Throws ESTALE if it was removed, the query's refusals, and outages. */
  async view<V extends View>(
    { shard, volume: number }: VolumeAddress,
    view: V,
    signal?: AbortSignal,
  ): Promise<ViewAnswers[V['view']]> {
    const { session, numbers, nowMs } = this.#options;
    const { volume, generation } = numbers.keyOf(number);
    const sentAtMs = nowMs();
    try {
      const answer = await session.view({ shard, volume }, { ...view, at: generation }, signal);
      this.#seenAtMs.set(number, sentAtMs);
      return answer;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
      const isVolumeGone = error.code === 'ENOENT' && view.view !== 'lookup';
      if (error.code === 'ESTALE' || isVolumeGone) this.#seenAtMs.delete(number);
      throw isVolumeGone ? new HoldfastError('ESTALE', error.message, { cause: error }) : error;
    }
  }

  /** {@link view} by the snapshot's number alone. */
  async look<V extends View>(
    number: VolumeNumber,
    view: V,
    signal?: AbortSignal,
  ): Promise<ViewAnswers[V['view']]> {
    return this.view(addressOf(await this.record(number, signal)), view, signal);
  }

  /** Whether a snapshot was recently seen to exist. */
  isTrusted(number: VolumeNumber): boolean {
    return this.trustedMs(number) > 0;
  }

  /** Milliseconds for which {@link isTrusted} will stay true; 0 when it is not. */
  trustedMs(number: VolumeNumber): number {
    const seenAtMs = this.#seenAtMs.get(number) ?? -Infinity;
    return Math.max(0, Math.floor(seenAtMs + TRUST_MS - this.#options.nowMs()));
  }

  /** Resolves when a snapshot is there. ESTALE when it was removed. */
  async confirm(number: VolumeNumber, signal?: AbortSignal): Promise<void> {
    if (this.isTrusted(number)) return;
    await this.look(number, { view: 'attributes', ino: ROOT_INODE }, signal);
  }
}
