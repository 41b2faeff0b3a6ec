/** Meets the peers that this one shares shards with, so that generations grow and are remembered. */
import type { ShardHost } from '@holdfast/consensus';
import { codeOf, HoldfastError, levelOf, type PeerNumber } from '@holdfast/protocol';
import { type Peers, RPC, type RpcClient, type RpcServer } from '@holdfast/rpc';
import type { Rounds, Workers } from '@holdfast/runtime';
import type { AddressBook } from '@holdfast/shard/system/address-book';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import { shapeOf } from '@holdfast/wire/shape';
import {
  fellowMembers,
  type GenerationGreeting,
  type GenerationKeeper,
  GREETING,
} from './generation-keeper.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    meet: GenerationGreeting;
  }
}

/** Milliseconds between two meetings while something is committed. A peer that goes back by less may not be noticed. */
const ROUND_MS = 2_000;
/** Milliseconds between two meetings while nothing is. Each one is written to both disks. */
const IDLE_MS = 600_000;
/** Milliseconds for an answer. */
const ANSWER_MS_MAX = 2_000;

/** What {@link Meetings} works with. */
export interface MeetingParts {
  readonly self: PeerNumber;
  readonly map: Pick<MapCache, 'current'>;
  readonly book: Pick<AddressBook, 'of'>;
  readonly peers: Pick<Peers, 'at'>;
  readonly raft: Pick<ShardHost, 'shards' | 'status' | 'leaderOf' | 'onLeader'>;
  readonly generations: GenerationKeeper;
  readonly workers: Workers;
}

/** Adds the call by which others meet this peer. */
export function serveMeetings(rpc: RpcServer, generations: GenerationKeeper): void {
  rpc.handle(RPC.meet, ['node'], shapeOf(GREETING), async ({ request, peer }) => {
    if (peer?.number === undefined) throw new HoldfastError('FORBIDDEN');
    generations.hear(peer.number, request);
    return generations.greeting;
  });
}

/** Each peer is met by itself, so a silent one delays no other. */
export class Meetings {
  readonly #parts: MeetingParts;
  readonly #rounds: Rounds;
  /** Not the shared connections: one of those that has failed waits before it tries again. */
  readonly #clients = new Map<PeerNumber, RpcClient>();
  readonly #underWay = new Set<PeerNumber>();
  /** The last meeting with each peer that made the generation grow. */
  readonly #last = new Map<PeerNumber, { readonly progress: string; readonly atMs: number }>();
  #isClosed = false;

  constructor(parts: MeetingParts) {
    this.#parts = parts;
    const round = async (): Promise<number> => {
      for (const peer of this.#fellows()) void this.#meetIfDue(peer);
      return ROUND_MS;
    };
    // At once: until a new majority has met, a peer that returns cannot tell that it has gone on.
    this.#rounds = parts.workers
      .add('meetings', ROUND_MS, round, 'local-shards')
      .wakeOn((wake) => parts.raft.onLeader(wake));
  }

  /** Greets all once, before any shard is open. Silence takes up to 2 s. Throws GenerationKeeper.refusal. */
  async greetAll(): Promise<void> {
    await Promise.all(this.#fellows().map((peer) => this.#greet(peer)));
    const { refusal } = this.#parts.generations;
    if (refusal !== undefined) throw refusal;
  }

  start(): void {
    this.#rounds.start();
  }

  #fellows(): PeerNumber[] {
    const { self, map, raft } = this.#parts;
    if (levelOf(map.current) < 3) return [];
    // The map says who should vote, and a change of voters takes a while.
    const voters = raft
      .shards()
      .filter((shard) => raft.leaderOf(shard) !== 0)
      .flatMap((shard) => raft.status(shard)?.membership.voters ?? []) as PeerNumber[];
    const all = new Set([...fellowMembers(map.current, self), ...voters]);
    return [...all].filter((peer) => peer !== self);
  }

  /** The commits of the shards that have a leader, as a text; empty if none has one. */
  #progress(): string {
    const { raft } = this.#parts;
    const led = raft.shards().filter((shard) => raft.leaderOf(shard) !== 0);
    return led.map((shard) => `${shard}:${raft.status(shard)?.commit}`).join();
  }

  async #meetIfDue(peer: PeerNumber): Promise<void> {
    const { generations } = this.#parts;
    const [last, atMs] = [this.#last.get(peer), performance.now()];
    const isIdle = last?.progress === this.#progress() && atMs - last.atMs < IDLE_MS;
    if (isIdle) return;
    if (last?.progress !== this.#progress()) this.#rounds.keepPace();
    if (this.#underWay.has(peer)) return;
    this.#underWay.add(peer);
    const stamp = generations.stamp(Date.now());
    const fits = await this.#greet(peer);
    const progress = this.#progress();
    // Without a majority it promises nothing. If it went back, it must not look as if it had gone on from there.
    if (fits && progress !== '') {
      await generations.advance(peer, stamp);
      if (await this.#greet(peer)) this.#last.set(peer, { progress, atMs });
    }
    this.#underWay.delete(peer);
  }

  /** True if the peer has answered, and its generations fit. */
  async #greet(peer: PeerNumber): Promise<boolean> {
    const { generations, book, peers } = this.#parts;
    const address = book.of(peer, 'grpcAddress');
    if (address === undefined || this.#isClosed) return false;
    const client = this.#clients.getOrInsertComputed(peer, () => peers.at(address, peer));
    try {
      const how = { deadlineMs: ANSWER_MS_MAX };
      const answer = await client.call(RPC.meet, generations.greeting, how);
      return generations.hear(peer, GREETING.parse(answer));
    } catch (error) {
      // A new handshake would only add to the load of a slow peer.
      if (codeOf(error) === 'DEADLINE' && client.address === address) return false;
      client.close();
      this.#clients.delete(peer);
      return false;
    }
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#rounds.stop();
    for (const client of this.#clients.values()) client.close();
  }
}
