/** The Raft groups of this peer follow the map: opened, and on their leader given the members wanted. */

import type { ShardHost, StateMachine } from '@holdfast/consensus';
import { HoldfastError, type PeerNumber, type ShardId, type ShardRecord } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';

/** What a peer keeps of a shard besides its log. */
export interface ShardParts {
  /** Opens the shard's state on this peer; an empty one when it was not here before. */
  open(shard: ShardId): Promise<StateMachine>;
  /** Closes it; the log is closed already. */
  close(shard: ShardId): Promise<void>;
}

/** What {@link ShardGroups} works with. */
export interface ShardGroupsOptions {
  readonly self: PeerNumber;
  readonly raft: ShardHost;
  readonly parts: ShardParts;
  readonly map: MapCache;
  readonly registry: Pick<Registry, 'refreshMap'>;
  /** Absent: the cluster was never recovered. */
  readonly incarnation?: { readonly isInMap: boolean };
  /** A peer that went back in time opens no shard. */
  readonly generations?: { readonly isBarred: boolean };
  readonly log: Log;
}

/**
 * Reconciles again and again; each step is small and repeatable. A peer that has left a shard keeps its log and its vote. It
 * may be wanted again, and with an empty log it would elect a former member that never heard of its own removal.
 */
export class ShardGroups {
  readonly #options: ShardGroupsOptions;
  readonly #changing = new Set<ShardId>();
  readonly #opened = new Set<ShardId>();
  #hasFailed = false;
  #reconciling: Promise<void> = Promise.resolve();

  constructor(options: ShardGroupsOptions) {
    this.#options = options;
  }

  /** Opens a shard; see ShardHost.openShard for `members`. */
  async open(shard: ShardId, members: readonly PeerNumber[] | 'join'): Promise<void> {
    const { raft, parts, generations, log } = this.#options;
    if (this.#opened.has(shard) || generations?.isBarred === true) return;
    const machine = await parts.open(shard);
    try {
      await raft.openShard(shard, machine, members);
    } catch (error) {
      await parts.close(shard);
      throw error;
    }
    this.#opened.add(shard);
    if (raft.stateless().includes(shard))
      log.error({ event: 'metadata.lost', shard, next: 'fetching it from other members' });
  }

  /**
   * Opens a shard of the map if this peer is a member. The founders of an added shard all begin with the same voters, and so
   * elect its first leader. During a recovery the plan says who votes.
   */
  async openIfMember({ shard, members, founders = [] }: ShardRecord): Promise<void> {
    const { self, incarnation } = this.#options;
    const isFounder = founders.includes(self) && incarnation?.isInMap !== false;
    if (members.includes(self)) await this.open(shard, isFounder ? founders : 'join');
  }

  /** Whether the last round has left nothing to do, until the map or a leader changes. */
  get isSettled(): boolean {
    const { raft } = this.#options;
    const isDue = (shard: ShardId) => raft.isLeader(shard) && this.#membersDue(shard) !== undefined;
    return !this.#hasFailed && !this.#opened.values().some(isDue);
  }

  /** Makes one round; rounds never overlap. */
  reconcile(): Promise<void> {
    this.#reconciling = this.#reconciling.then(() => this.#round());
    return this.#reconciling;
  }

  async #round(): Promise<void> {
    const shards = this.#options.map.current?.shards ?? [];
    this.#hasFailed = false;
    for (const record of shards) {
      try {
        await this.#follow(record);
      } catch (error) {
        this.#hasFailed = true;
        this.#options.log.warn({ event: 'shard.unsettled', shard: record.shard, error });
      }
    }
  }

  async #follow(record: ShardRecord): Promise<void> {
    const { raft } = this.#options;
    await this.openIfMember(record);
    if (!this.#opened.has(record.shard)) return;
    if (raft.isLeader(record.shard)) this.#lead(record.shard);
  }

  /** The members wanted become the members; takes as long as a new one needs to catch up, so others go on. */
  #lead(shard: ShardId): void {
    if (this.#changing.has(shard) || this.#membersDue(shard) === undefined) return;
    this.#changing.add(shard);
    this.#change(shard)
      .catch((error: unknown) => this.#options.log.warn({ event: 'shard.unchanged', shard, error }))
      .finally(() => this.#changing.delete(shard));
  }

  async #change(shard: ShardId): Promise<void> {
    const { raft, registry, log } = this.#options;
    const term = raft.status(shard)?.term;
    // An earlier leader may have followed a newer map. The voters of the old one may be gone for good.
    await registry.refreshMap();
    const status = raft.status(shard);
    const members = this.#membersDue(shard);
    if (members === undefined || status?.term !== term) return;
    log.info({ event: 'shard.changing', shard, from: status?.membership.voters, to: members });
    await raft.changeMembers(shard, { voters: members, learners: [] });
    log.info({ event: 'shard.changed', shard, voters: members });
  }

  /** The members that the map wants, unless the shard has just these. */
  #membersDue(shard: ShardId): readonly PeerNumber[] | undefined {
    const { raft, map } = this.#options;
    const membership = raft.status(shard)?.membership;
    const members = map.current?.shards.find((record) => record.shard === shard)?.members;
    if (membership === undefined || members === undefined) return undefined;
    const isSettled = membership.votersOutgoing.length === 0 && membership.learners.length === 0;
    const isDone = isSettled && sameMembers(membership.voters as readonly PeerNumber[], members);
    return isDone ? undefined : members;
  }

  /** Closes all; the Raft driver is closed before. */
  async close(): Promise<void> {
    await this.#reconciling;
    for (const shard of this.#opened) {
      await this.#options.raft.closeShard(shard).catch(ignoreStopped);
      await this.#options.parts.close(shard);
    }
    this.#opened.clear();
  }
}

function ignoreStopped(error: unknown): void {
  if (error instanceof HoldfastError && error.code === 'SHUTTING_DOWN') return;
  throw error;
}

function sameMembers(a: readonly PeerNumber[], b: readonly PeerNumber[]): boolean {
  return a.length === b.length && a.every((member) => b.includes(member));
}
