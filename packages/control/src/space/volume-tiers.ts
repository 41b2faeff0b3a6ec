/** Counts where the bytes of a volume lie. Each peer goes through the volume's chunks for its own copies. */
import type { DiskSet } from '@holdfast/chunk-store';
import {
  isDead,
  type PeerNumber,
  type ShardId,
  sumOfTiers,
  type TierBytes,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { type Peers, RPC, type RpcServer } from '@holdfast/rpc';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import { chunksOfVolume } from '@holdfast/shard/calls/volume-chunks';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import { CostlyResult } from './costly-result.ts';

/** What {@link VolumeTiers} works with. */
export interface VolumeTiersParts {
  readonly self: PeerNumber;
  readonly map: Pick<MapCache, 'current'>;
  readonly peers: Peers;
  readonly rpc: RpcServer;
  readonly queryShard: QueryShard;
  readonly stopping: AbortSignal;
}

/** Of all copies of a volume and its snapshots. */
export interface VolumeTierBytes extends TierBytes {
  /** Names of hosts whose copies are left out: they do not answer, or are still counting. */
  readonly uncounted: readonly string[];
}

type Asked = Pick<VolumeRecord, 'shard' | 'number'>;

const ASKED = z.strictObject({
  shard: z.int().min(1) as unknown as z.ZodType<ShardId>,
  number: z.int().min(1) as unknown as z.ZodType<VolumeNumber>,
});
/** Milliseconds that a peer counts before it answers. The count then goes on, for the next question. */
const COUNT_MS = 2_000;
/** Volumes whose last count is kept. */
const KEPT_MAX = 64;

/** Runs on every peer. It must be made before the peer's RPC server listens. */
export class VolumeTiers {
  readonly #parts: VolumeTiersParts;
  readonly #tiering: Pick<DiskSet['tiering'], 'bytesOf'>;
  /** The oldest first. */
  readonly #counts = new Map<VolumeNumber, CostlyResult<TierBytes>>();

  constructor(parts: VolumeTiersParts, tiering: Pick<DiskSet['tiering'], 'bytesOf'>) {
    this.#parts = parts;
    this.#tiering = tiering;
    parts.rpc.handle(RPC.tiers, ['node'], shapeOf(ASKED), ({ request }) => this.#here(request));
  }

  /** Never rejects. */
  async of({ shard, number }: Asked): Promise<VolumeTierBytes> {
    const { self, map, peers } = this.#parts;
    const ask = async (peer: PeerNumber): Promise<TierBytes | undefined> => {
      if (peer === self) return this.#here({ shard, number });
      if (isDead(map.current, peer)) return undefined;
      return peers.to(peer).call(RPC.tiers, { shard, number }, { deadlineMs: 2 * COUNT_MS });
    };
    const hosts = map.current?.peers ?? [];
    const counts = await Promise.all(hosts.map((host) => ask(host.number).catch(() => undefined)));
    const uncounted = hosts.filter((_, at) => counts[at] === undefined).map(({ name }) => name);
    return { ...sumOfTiers(counts), uncounted };
  }

  #here(volume: Asked): Promise<TierBytes> {
    const { queryShard, stopping } = this.#parts;
    const count = this.#counts.getOrInsertComputed(
      volume.number,
      () => new CostlyResult(() => performance.now()),
    );
    const [oldest = volume.number] = this.#counts.keys();
    if (this.#counts.size > KEPT_MAX) this.#counts.delete(oldest);
    return count.get(COUNT_MS, async () => {
      const pages: TierBytes[] = [];
      for await (const chunks of chunksOfVolume(queryShard, volume, stopping))
        pages.push(this.#tiering.bytesOf(chunks.map(({ chunk }) => chunk)));
      return sumOfTiers(pages);
    });
  }
}
