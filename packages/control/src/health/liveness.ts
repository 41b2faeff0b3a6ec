/** Who is alive, as the leader of the system shard sees it. */

import {
  HoldfastError,
  type PeerNumber,
  type PeerRecord,
  type PeerState,
} from '@holdfast/protocol';
import type { PeerChanges, RegistryChange } from '@holdfast/registry';
import type { HeartbeatRequest } from '@holdfast/rpc';

/** How long silence may last. */
export interface LivenessLimits {
  /** Milliseconds without a heartbeat after which a peer is down. */
  readonly downAfterMs: number;
  /** Milliseconds that a peer may be down before it is out and its data is copied elsewhere. */
  readonly outAfterMs: number;
}

/** A new leader waits at least this share of `outAfterMs`. After an outage, other peers may still be starting. */
const NEW_LEADER_SHARE = 0.1;

/** Milliseconds after a heartbeat for which Raft's messages stand in for the next ones. A peer sends three in that time. */
const STAND_IN_MS = 45_000;

/** How long a peer has sent no heartbeat. */
export interface PeerSilence {
  readonly peer: PeerNumber;
  readonly silentMs: number;
}

/** What {@link Liveness} works with. Times are milliseconds of a clock that never jumps. */
export interface LivenessOptions extends LivenessLimits {
  readonly now: () => number;
  /** Whether the date on this host seems wrong, so that it refuses the certificates of healthy peers. */
  readonly isClockInDoubt: () => boolean;
  /** When a message of Raft last came from the peer. Default: never. */
  readonly raftHeardAt?: (peer: PeerNumber) => number | undefined;
  readonly peer: (number: PeerNumber) => PeerRecord | undefined;
  readonly execute: (change: RegistryChange) => Promise<unknown>;
}

/**
 * Heartbeats and the verdicts that follow from them. It lives as long as the peer, but counts only
 * while the peer leads: {@link begin} gives everyone a whole lease, since heartbeats before that
 * went to another leader.
 */
export class Liveness {
  readonly #options: LivenessOptions;
  /** When each peer was last heard. */
  readonly #signs = new Map<PeerNumber, number>();
  #downSince = new Map<PeerNumber, number>();
  #since = 0;

  constructor(options: LivenessOptions) {
    this.#options = options;
  }

  /** This peer has become the leader. */
  begin(): void {
    this.#signs.clear();
    this.#since = this.#options.now();
  }

  /**
   * A heartbeat: brings a peer back up, and its new addresses into the map. One whose disk failed is
   * emptied at once, and can still be read. Throws CONFLICT for another incarnation.
   */
  async heard(number: PeerNumber, sign: HeartbeatRequest): Promise<void> {
    const peer = this.#options.peer(number);
    if (peer === undefined)
      throw new HoldfastError(
        'FORBIDDEN',
        `peer ${number} was removed from the cluster; export what you miss ('holdfast volume export --offline'), then empty its data directory and join again`,
      );
    if (peer.incarnation !== sign.incarnation) {
      throw new HoldfastError(
        'CONFLICT',
        `peer ${number} has another data directory now; export what you miss from this one ('holdfast volume export --offline'), then empty it and join again`,
      );
    }
    this.#signs.set(number, this.#options.now());
    this.#downSince.delete(number);
    const changes = changesOf(peer, sign);
    if (Object.keys(changes).length > 0) {
      await this.#options.execute({
        op: 'update-peer',
        peer: number,
        incarnation: sign.incarnation,
        changes,
      });
    }
    const [state, from] = stateOf(peer, sign);
    if (from.includes(peer.state))
      await this.#options.execute({ op: 'set-peer-state', peer: number, state, from });
  }

  /** Milliseconds since the last sign of each peer that this leader has heard. */
  silences(): readonly PeerSilence[] {
    const now = this.#options.now();
    return [...this.#signs]
      .filter(([peer]) => this.#lastSign(peer) > this.#since)
      .map(([peer]) => ({ peer, silentMs: Math.max(0, Math.round(now - this.#lastSign(peer))) }));
  }

  #lastSign(peer: PeerNumber): number {
    const heartbeat = this.#signs.get(peer) ?? this.#since;
    const raft = this.#options.raftHeardAt?.(peer) ?? heartbeat;
    return Math.max(heartbeat, Math.min(raft, heartbeat + STAND_IN_MS));
  }

  /** Milliseconds in which no silence can change a peer's state; 0 while a peer is down. */
  msUntilVerdict(peers: readonly PeerRecord[]): number {
    const { downAfterMs, now } = this.#options;
    const signs = peers
      .filter(({ state }) => state !== 'out')
      .map(({ number }) => this.#lastSign(number));
    return Math.max(0, Math.min(...signs) + downAfterMs - now());
  }

  /** To be called while another peer leads, so that an election does not put off the repair after a dead host. */
  watch(peers: readonly PeerRecord[]): void {
    const now = this.#options.now();
    const down = peers.filter(({ state }) => state === 'down');
    this.#downSince = new Map(
      down.map(({ number }) => [number, this.#downSince.get(number) ?? now]),
    );
  }

  /** What silence has made of the peers. */
  verdicts(peers: readonly PeerRecord[]): RegistryChange[] {
    if (this.#options.isClockInDoubt()) {
      // The silence is our own fault. Everyone gets a whole lease once the clock is right.
      this.begin();
      this.#downSince.clear();
      return [];
    }
    this.watch(peers);
    // A heartbeat may have come just before `begin`, and the next one is far off.
    for (const { number } of peers) this.#signs.getOrInsert(number, this.#since);
    const { downAfterMs, outAfterMs } = this.#options;
    const now = this.#options.now();
    return peers.flatMap((peer): RegistryChange[] => {
      if (now - this.#lastSign(peer.number) < downAfterMs) return [];
      if (peer.state === 'up')
        return [{ op: 'set-peer-state', peer: peer.number, state: 'down', from: ['up'] }];
      // It was being emptied: that nobody reads it any more changes no plan.
      if (peer.state === 'draining')
        return [{ op: 'set-peer-state', peer: peer.number, state: 'out', from: ['draining'] }];
      if (peer.state !== 'down') return [];
      if (now - (this.#downSince.get(peer.number) ?? now) < outAfterMs) return [];
      if (now - this.#since < NEW_LEADER_SHARE * outAfterMs) return [];
      return [{ op: 'set-peer-state', peer: peer.number, state: 'out', from: ['down'] }];
    });
  }
}

/** What a heartbeat makes of a peer, and from which states. */
function stateOf(
  { isDrained }: PeerRecord,
  { isDiskFailed }: HeartbeatRequest,
): readonly [PeerState, readonly PeerState[]] {
  // Also one that was out: what it has can be read again.
  if (isDiskFailed === true || isDrained === true) return ['draining', ['up', 'down', 'out']];
  return ['up', ['down', 'out', 'draining']];
}

function changesOf(peer: PeerRecord, sign: HeartbeatRequest): PeerChanges {
  const keys = ['grpcAddress', 'wireAddress', 'adminAddress', 'discoveryAddress', 'zone'] as const;
  const changed = keys.filter((key) => peer[key] !== sign[key]);
  const changes: PeerChanges = Object.fromEntries(changed.map((key) => [key, sign[key]]));
  // A witness, and a peer that is being emptied, show no weight: nothing to compare with.
  const isWeighed = (peer.state === 'up' || peer.state === 'down') && peer.isWitness !== true;
  return isWeighed && peer.weight !== sign.weight ? { ...changes, weight: sign.weight } : changes;
}
