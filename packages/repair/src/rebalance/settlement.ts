/**
 * Decides when a moved partition is complete here, so that its previous replicas can be dropped.
 */
import type { PartitionId, PeerNumber } from '@holdfast/protocol';
import type { Holding, Holdings } from '../holdings.ts';

/** Partitions that this peer holds completely, as of the map of an epoch. */
export interface Settled {
  readonly epoch: number;
  readonly partitions: readonly PartitionId[];
}

interface Proofs {
  readonly signature: string;
  /** The epoch of the first map that showed this move here. */
  readonly sinceEpoch: number;
  /** By peer: the newest epoch at which none of its chunks was missing here. */
  readonly by: Map<PeerNumber, number>;
  reportedAt: number;
}

/** Milliseconds after which a report is repeated while the map still shows the move. */
const REPORT_AGAIN_MS = 30_000;

/**
 * Collects comparisons that found nothing missing. Each counts for the epoch that both maps had
 * reached. From then on the other peer accepts no write under an older epoch, so no chunk can
 * arrive there later.
 */
export class Settlement {
  readonly #proofs = new Map<PartitionId, Proofs>();

  /** Nothing that `peer` holds of the partition is missing here, as of an epoch. */
  complete(holding: Holding, peer: PeerNumber, epoch: number): void {
    const { partition, move } = holding;
    if (move === undefined) return;
    const proofs = this.#of(partition, move.signature, epoch);
    proofs.by.set(peer, Math.max(epoch, proofs.by.get(peer) ?? 0));
  }

  /** Whether a moving partition still lacks a comparison. */
  isOpen(holding: Holding): boolean {
    const { partition, move } = holding;
    if (move === undefined) return false;
    const proofs = this.#proofs.get(partition);
    if (proofs?.signature !== move.signature) return move.from.length > 0;
    return move.from.some((peer) => !proofs.by.has(peer));
  }

  /** The reports due at `nowMs`, grouped by epoch. Forgets partitions that no longer move. */
  due(holdings: Holdings, nowMs: number): Settled[] {
    for (const partition of this.#proofs.keys()) {
      if (holdings.held.get(partition)?.move === undefined) this.#proofs.delete(partition);
    }
    const byEpoch = new Map<number, PartitionId[]>();
    for (const { partition, move } of holdings.held.values()) {
      if (move === undefined) continue;
      const proofs = this.#of(partition, move.signature, holdings.map.epoch);
      if (nowMs - proofs.reportedAt < REPORT_AGAIN_MS) continue;
      const epochs = move.from.map((peer) => proofs.by.get(peer));
      if (epochs.includes(undefined)) continue;
      const epoch = Math.min(holdings.map.epoch, ...(epochs as number[]));
      const partitions = byEpoch.get(epoch);
      if (partitions === undefined) byEpoch.set(epoch, [partition]);
      else partitions.push(partition);
    }
    return [...byEpoch].map(([epoch, partitions]) => ({ epoch, partitions }));
  }

  /** Records a successful report. It does not count for a partition that has moved again since. */
  reported({ epoch, partitions }: Settled, nowMs: number): void {
    for (const partition of partitions) {
      const proofs = this.#proofs.get(partition);
      if (proofs !== undefined && proofs.sinceEpoch <= epoch) proofs.reportedAt = nowMs;
    }
  }

  #of(partition: PartitionId, signature: string, sinceEpoch: number): Proofs {
    const known = this.#proofs.get(partition);
    if (known?.signature === signature) return known;
    const proofs = { signature, sinceEpoch, by: new Map(), reportedAt: Number.NEGATIVE_INFINITY };
    this.#proofs.set(partition, proofs);
    return proofs;
  }
}
