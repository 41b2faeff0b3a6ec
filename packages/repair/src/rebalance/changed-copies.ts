/** Makes or removes copies of data that is there already, when the number of copies of its volume has changed. */
import type { ListedChunk, PeerStore } from '@holdfast/chunk-store';
import {
  type ChunkId,
  type ClusterMap,
  type CopyGoal,
  type CopyProgress,
  codeOf,
  LIMITS,
  type PartitionId,
  type PeerNumber,
  partitionOf,
  type ViewAnswers,
  type VolumeNumber,
} from '@holdfast/protocol';
import { forEachOf, type Log, type OnFailure, type Rounds, type Workers } from '@holdfast/runtime';
import { REPAIR_LIMITS } from '../limits.ts';
import type { ChunkTransfer } from '../transfer.ts';

/** A chunk, and the copies that it should have. */
type Chunk = Pick<ListedChunk, 'chunk' | 'length'> & { readonly copies: number };

/** What {@link ChangedCopies} works with. */
export interface ChangedCopiesParts {
  readonly self: PeerNumber;
  readonly map: () => ClusterMap | undefined;
  readonly store: Pick<PeerStore, 'length' | 'entry' | 'isFreed' | 'wantedCopies'>;
  /** Volumes whose number of copies was changed at any time. */
  readonly goals: () => Promise<readonly CopyGoal[]>;
  /** A page of a volume's chunks, as its shard knows them. */
  readonly chunks: (goal: CopyGoal, after: ChunkId | '') => Promise<ViewAnswers['chunks']>;
  readonly transfer: Pick<ChunkTransfer, 'fetch'>;
  /** Drops the local copies that only other peers should now have: see HandOver. */
  readonly handOver: (partitions: ReadonlySet<PartitionId>) => void;
  readonly log: Log;
  readonly workers: Workers;
  readonly intervalMs: number;
  /** Milliseconds of a monotonic clock. */
  readonly nowMs: () => number;
}

interface Scan {
  readonly progress: CopyProgress;
  /** When the scan last recorded its progress, in milliseconds of a monotonic clock. */
  readonly atMs: number;
  readonly tookMs: number;
  /** When the first scan for this goal began. The number was changed before that. */
  readonly firstMs: number;
  /** The {@link layoutOf} the map when this scan began. */
  readonly layout: string;
  /** When the first scan with this layout and goal began. */
  readonly layoutMs: number;
}

/** The largest fraction of the time that scans of one volume may take. */
const SHARE_MAX = 1 / 5;

/**
 * Milliseconds after a change until all writers use the new number, and the shard knows the chunks
 * that they began before.
 */
const SETTLED_MS = LIMITS.policyKnownMs + 5_000;

/** Changes when this peer may have other places, or another peer may be back with old numbers of copies. */
function layoutOf(map: ClusterMap | undefined): string {
  const peers = map?.peers.map(({ number, state, weight, zone }) => [number, state, weight, zone]);
  return JSON.stringify([peers, map?.partitions.some(({ previous }) => previous !== undefined)]);
}

/**
 * Each peer goes through the chunks of such a volume by itself, as the volume's shard lists them. It notes the new
 * number, fetches the chunks that it should have now, and removes those that it should not have. The cluster keeps no
 * record of the progress: a peer that was away or has started again goes through all chunks again.
 */
export class ChangedCopies {
  readonly #parts: ChangedCopiesParts;
  readonly #stop = new AbortController();
  readonly #scans = new Map<VolumeNumber, Scan>();
  readonly #rounds: Rounds;

  constructor(parts: ChangedCopiesParts) {
    this.#parts = parts;
    this.#rounds = parts.workers.add(
      'copy-changes',
      parts.intervalMs,
      this.#round.bind(this),
      'registry',
    );
  }

  start(): void {
    this.#rounds.start(this.#parts.intervalMs);
  }

  /** The progress of each volume that has been scanned. */
  progress(): readonly CopyProgress[] {
    return [...this.#scans.values()].map(({ progress }) => progress);
  }

  /** Stops after the work in progress. */
  async close(): Promise<void> {
    this.#stop.abort();
    await this.#rounds.stop();
  }

  async #round(signal: AbortSignal, failed: OnFailure): Promise<number> {
    const wanted = await this.#parts.goals();
    const volumes = new Set(wanted.map(({ volume }) => volume));
    for (const volume of this.#scans.keys()) if (!volumes.has(volume)) this.#scans.delete(volume);
    const layout = layoutOf(this.#parts.map());
    let fullMs = 0;
    for (const goal of wanted) {
      if (signal.aborted || !this.#isDue(goal, layout)) continue;
      // One volume's failure must not stop the others: those that drop copies free a full store.
      await this.#follow(goal, layout).catch((error: unknown) => {
        failed(error);
        if (codeOf(error) === 'ENOSPC') fullMs = REPAIR_LIMITS.fullMs;
      });
    }
    return this.#parts.intervalMs + fullMs;
  }

  #isDue({ volume, copies, revision }: CopyGoal, layout: string): boolean {
    const scan = this.#scans.get(volume);
    if (scan === undefined) return true;
    const { progress, atMs, tookMs, firstMs } = scan;
    if (progress.copies !== copies || progress.revision !== revision) return true;
    const restMs = this.#parts.nowMs() - atMs;
    const isDone = progress.missingBytes + progress.surplusBytes === 0;
    // The status warns until this next scan, so do not wait longer after a slow one.
    if (isDone && progress.isEarly) return atMs + restMs >= firstMs + SETTLED_MS;
    const { copiesAgainMs, copiesAgainMsMax } = REPAIR_LIMITS;
    // An outage can delay a chunk with the old number indefinitely, so keep scanning with backoff.
    const againMs = Math.min(Math.max(atMs - scan.layoutMs, copiesAgainMs), copiesAgainMsMax);
    return restMs >= Math.max(tookMs / SHARE_MAX, isDone && scan.layout === layout ? againMs : 0);
  }

  async #follow(goal: CopyGoal, layout: string): Promise<void> {
    const { volume, copies, revision } = goal;
    const beganMs = this.#parts.nowMs();
    const before = this.#scans.get(volume);
    const isSame = before?.progress.revision === revision && before.progress.copies === copies;
    const firstMs = isSame ? before.firstMs : beganMs;
    const layoutMs = isSame && before.layout === layout ? before.layoutMs : beganMs;
    const isEarly = beganMs - firstMs < SETTLED_MS;
    let missingBytes = 0;
    let surplusBytes = 0;
    const note = (): void => {
      const atMs = this.#parts.nowMs();
      const progress = { volume, copies, revision, missingBytes, surplusBytes, isEarly };
      this.#scans.set(volume, {
        progress,
        atMs,
        tookMs: atMs - beganMs,
        firstMs,
        layout,
        layoutMs,
      });
    };
    const surplus = new Set<PartitionId>();
    await this.#through(goal, async (chunks) => {
      for (const [wanted, some] of Map.groupBy(chunks, (one) => one.copies))
        await this.#parts.store.wantedCopies.set(
          some.map(({ chunk }) => chunk),
          wanted,
        );
      for (const listed of chunks) {
        const duty = this.#dutyOf(listed);
        if (duty === 'missing') missingBytes += listed.length;
        if (duty !== 'surplus') continue;
        surplusBytes += listed.length;
        surplus.add(partitionOf(listed.chunk));
      }
    });
    if (this.#stop.signal.aborted) return;
    note();
    if (surplus.size > 0) this.#parts.handOver(surplus);
    if (missingBytes === 0) return;
    await this.#through(goal, async (chunks) => {
      const missing = chunks.filter((one) => this.#dutyOf(one) === 'missing');
      await forEachOf(
        missing,
        REPAIR_LIMITS.batchCount,
        async (listed) => {
          if (!(await this.#fetch(listed))) return;
          missingBytes = Math.max(0, missingBytes - listed.length);
          note();
        },
        () => this.#stop.signal.aborted,
      );
    });
  }

  /** Whether a chunk that should have so many copies is missing here, or is one too many. */
  #dutyOf({ chunk, copies }: Chunk): 'missing' | 'surplus' | undefined {
    const { map, self, store } = this.#parts;
    const placement = map()?.partitions[partitionOf(chunk)];
    const place = placement?.replicas.indexOf(self) ?? -1;
    // Chunks that the map does not want here are removed by other parts of repair.
    if (placement === undefined || place < 0) return undefined;
    if (store.length(chunk) === undefined)
      return place < copies && !store.isFreed(chunk) ? 'missing' : undefined;
    const isSurplus = place >= copies && placement.previous === undefined;
    return isSurplus && store.entry(chunk)?.part === undefined ? 'surplus' : undefined;
  }

  async #fetch({ copies, ...listed }: Chunk): Promise<boolean> {
    const { map, self, transfer, store } = this.#parts;
    const placement = map()?.partitions[partitionOf(listed.chunk)];
    const named = [...(placement?.replicas ?? []), ...(placement?.previous ?? [])];
    const holders = [...new Set(named)].filter((peer) => peer !== self);
    const outcome = await transfer.fetch(listed, holders, 'missing');
    if (outcome === 'stored') await store.wantedCopies.set([listed.chunk], copies);
    // A chunk that no holder has still counts as missing, since a peer that is out may have it. If
    // it was deleted, the next scan shows that.
    return outcome === 'stored';
  }

  async #through(goal: CopyGoal, take: (chunks: readonly Chunk[]) => Promise<void>): Promise<void> {
    let after: ChunkId | '' | undefined = '';
    while (after !== undefined && !this.#stop.signal.aborted) {
      const page: ViewAnswers['chunks'] = await this.#parts.chunks(goal, after);
      const { copies, sharedCopies = copies } = goal;
      await take(
        page.chunks.map(({ chunk, length, isShared }) => ({
          chunk,
          length,
          copies: isShared ? sharedCopies : copies,
        })),
      );
      after = page.next;
    }
  }
}
