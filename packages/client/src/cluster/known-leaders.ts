/** Tracks the leader of each shard, from replies and from the notice `shard.leader`. */
import { HoldfastError, type PeerNumber, type ShardId } from '@holdfast/protocol';
import type { Connections } from '@holdfast/wire';

/** Milliseconds that an earlier leader gets to answer its calls. After a handover it knows their outcome. */
const LAST_ANSWERS_MS = 200;

/** A member of a shard has learned who leads it. */
export interface LeaderNotice {
  readonly shard: ShardId;
  readonly leader: PeerNumber;
  readonly term: number;
}

/**
 * A host that loses power ends no connections. Without the notice, calls would wait until it has been silent for 4 s, while an
 * election takes 1 to 2 s. A wrong notice only costs another try.
 */
export class KnownLeaders {
  readonly #connections: Pick<Connections, 'giveUp'>;
  readonly #leaders = new Map<ShardId, PeerNumber>();
  readonly #terms = new Map<ShardId, number>();

  constructor(connections: Pick<Connections, 'giveUp'>) {
    this.#connections = connections;
  }

  /** The shard's leader, or 0 if it is not known. */
  of(shard: ShardId): PeerNumber | 0 {
    return this.#leaders.get(shard) ?? 0;
  }

  answered(shard: ShardId, peer: PeerNumber): void {
    this.#leaders.set(shard, peer);
  }

  failed(shard: ShardId, peer: PeerNumber | undefined): void {
    if (this.#leaders.get(shard) === peer) this.#leaders.delete(shard);
  }

  /** Records a new leader. Calls for this shard that still wait for another peer get NOT_LEADER. */
  noticed({ shard, leader, term }: LeaderNotice): void {
    if (term <= (this.#terms.get(shard) ?? 0)) return;
    this.#terms.set(shard, term);
    this.#leaders.set(shard, leader);
    setTimeout(() => {
      if (this.#terms.get(shard) !== term) return;
      const detail = { leader, isOutcomeUnknown: true };
      const refusal = new HoldfastError('NOT_LEADER', undefined, { detail });
      this.#connections.giveUp(shard, refusal, { except: leader });
    }, LAST_ANSWERS_MS).unref();
  }
}
