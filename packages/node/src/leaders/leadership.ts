/** Chooses which voter leads a shard: leaders are spread over the peers, and leave one that is full or cannot be reached. */

import type { ShardHost } from '@holdfast/consensus';
import type { PeerNumber, ShardId } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import type { LeaderDiskSpace } from '@holdfast/shard/free-space/leader-disk-space';
import { WRITE_BACK_FREE_BYTES } from '@holdfast/state-store';
import { OwnReach } from './own-reach.ts';
import { StallDetector } from './stall-detector.ts';

/** Bytes free, beside the reserve, on a peer that is given a shard for balance: below, chunks may soon take the rest. */
const AMPLE_BYTES = 64 * 2 ** 20;
/** The same on a peer that is given a shard so that mounts can use write-back. With less, the shard might soon move again. */
const SPARE_BYTES = 1.25 * WRITE_BACK_FREE_BYTES;
/** Milliseconds between two questions to a follower how much free space it has; and to one that had little. */
const SPACE_ASKED_MS = 10_000;
const SHORT_ASKED_MS = 500;
/** Milliseconds for which a peer whose disk was too slow is given no shard for balance. */
const SLOW_MS = 600_000;

/** What {@link Leadership} works with. */
export interface LeadershipOptions {
  readonly self: PeerNumber;
  readonly raft: Pick<
    ShardHost,
    'shards' | 'isLeader' | 'leaderOf' | 'status' | 'transfer' | 'behind'
  >;
  /** Whether a peer is up, as far as the map tells. */
  readonly isUp: (peer: PeerNumber) => boolean;
  /** Whether a peer is a witness, which leads only while no other can. */
  readonly isWitness: (peer: PeerNumber) => boolean;
  /** Whether this peer is being emptied. */
  readonly isDraining: () => boolean;
  readonly spaceHere: () => Promise<LeaderDiskSpace>;
  /** Undefined when the peer does not say. */
  readonly spaceAt: (peer: PeerNumber) => Promise<LeaderDiskSpace | undefined>;
  /** Whether this peer can connect to another as a mount would. */
  readonly reaches: (peer: PeerNumber) => Promise<boolean>;
  readonly log: Log;
}

/** Hands over what this peer leads. */
export class Leadership {
  readonly stalls: StallDetector;
  readonly reach = new OwnReach();
  readonly #options: LeadershipOptions;
  /** Shards led here though the disk is full, since no other voter has space. */
  readonly #stuck = new Set<ShardId>();
  #leaving: Promise<void> | undefined;
  /** When followers were asked for their space, and those that had little the last time that they said. */
  readonly #askedAtMs = new Map<PeerNumber, number>();
  readonly #short = new Map<PeerNumber, LeaderDiskSpace>();
  #isShort = false;
  #slowUntilMs = 0;

  constructor(options: LeadershipOptions, stalls = new StallDetector()) {
    this.stalls = stalls;
    this.#options = options;
  }

  /** See LeaderDiskSpace.isSlow. */
  get isSlow(): boolean {
    return performance.now() < this.#slowUntilMs || this.stalls.isUnsteady;
  }

  /** See DriverOptions.isReluctant. */
  get isReluctant(): boolean {
    return this.reach.isUnreachable || this.#options.isWitness(this.#options.self);
  }

  /** False while this peer cannot be reached, or it or a follower was last found short of space. */
  get isCalm(): boolean {
    return (
      !this.reach.isUnreachable && !this.#isShort && this.#followers().isDisjointFrom(this.#short)
    );
  }

  /** See DriverOptions.onSlowDisk. */
  leavesSlowDisk(shard: ShardId, to: PeerNumber): void {
    this.#slowUntilMs = performance.now() + SLOW_MS;
    this.#options.log.warn({ event: 'shard.leaves-slow-disk', shard, to });
  }

  /**
   * Hands over all, each shard to the voter that is ready and leads least, or else to the next; for a stop in order.
   * With `mayWait`, a shard stays while nobody is ready or a member is catching up.
   */
  async handOver({ mayWait = false } = {}): Promise<void> {
    const led = this.#led().filter((shard) => !mayWait || !this.#hasMemberBehind(shard));
    const spaces = await this.#spacesOf(new Set(led.flatMap((shard) => this.#others(shard))));
    for (const shard of led) {
      const others = this.#others(shard);
      const ready = others.filter((peer) => this.#isReady(shard, peer, spaces.get(peer)));
      for (const to of ready.length > 0 || mayWait ? ready.slice(0, 2) : others.slice(0, 1))
        if (this.#options.raft.isLeader(shard)) await this.#transfer(shard, to);
    }
  }

  /** Whether a member is catching up: another leader would have to begin its state transfer anew. */
  #hasMemberBehind(shard: ShardId): boolean {
    return this.#options.raft.behind(shard).some(this.#options.isUp);
  }

  /** A try with a peer that is not ready stops the shard's changes for a second. */
  #isReady(shard: ShardId, peer: PeerNumber, space: LeaderDiskSpace | undefined): boolean {
    if (space === undefined || space.isUnreachable === true) return false;
    if (space.unready?.includes(shard) === true) return false;
    return !this.#options.raft.behind(shard).includes(peer);
  }

  /**
   * Hands one shard over when another of its voters leads at least two fewer, and has space; all of them while this
   * peer is emptied, is a witness, or keeps stopping. Space for writing behind comes before balance.
   */
  async spread(): Promise<void> {
    if (this.#options.isDraining()) return this.handOver({ mayWait: true });
    const led = this.#led();
    if (led.length === 0) return;
    const { self, isWitness } = this.#options;
    if (isWitness(self)) return this.#leaveToFit(led, () => {});
    // Stops that are shorter than the election timeout bring on no election.
    if (this.stalls.keepsStopping)
      return this.#leaveToFit(led, (shard, to) =>
        this.#options.log.warn({ event: 'shard.leaves-stopping-peer', shard, to }),
      );
    const isShort = (await this.#options.spaceHere()).freeBytes < WRITE_BACK_FREE_BYTES;
    for (const shard of led) {
      if (isShort && (await this.#leaveShortDisk(shard))) return;
      const idle = this.#others(shard).filter(
        (member) => this.#leads(member) + 2 <= led.length && (isShort || !this.#short.has(member)),
      );
      if (idle.length === 0 || this.#hasMemberBehind(shard)) continue;
      const spaces = await this.#spacesOf(new Set(idle));
      const to = idle.find((peer) => !isLeftOut(spaces.get(peer), led.length) && !isWitness(peer));
      if (to === undefined) continue;
      const space = spaces.get(to);
      if (!this.#isFit(shard, to, space)) continue;
      if (!isShort && !hasSpare(space)) continue;
      await this.#transfer(shard, to);
      return;
    }
  }

  /**
   * Hands over all that is led here while others cannot reach this peer, to voters that can be reached. One that is slow or
   * full is still better, and does not hand it back. Without such a voter a shard stays.
   */
  async leaveUnreachablePeer(): Promise<void> {
    if (!this.reach.isUnreachable) return;
    const { raft, reaches, log } = this.#options;
    const led = this.#led();
    // Also those that are down: their heartbeats may have been meant for this peer.
    const voters = new Set(led.flatMap((shard) => this.#voters(shard)));
    const asked = [...voters].map(async (peer) => ((await reaches(peer)) ? [peer] : []));
    const spaces = await this.#spacesOf(new Set((await Promise.all(asked)).flat()));
    for (const shard of led) {
      const ready = this.#voters(shard)
        .filter((peer) => this.#isReady(shard, peer, spaces.get(peer)))
        .sort((a, b) => rankOf(spaces.get(a)) - rankOf(spaces.get(b)));
      for (const to of ready) {
        if (!raft.isLeader(shard)) break;
        log.warn({ event: 'shard.leaves-unreachable-peer', shard, to });
        await this.#transfer(shard, to);
      }
    }
  }

  /** Hands each shard to a voter that will not hand it back. */
  async #leaveToFit(
    led: readonly ShardId[],
    tell: (shard: ShardId, to: PeerNumber) => void,
  ): Promise<void> {
    for (const shard of led) {
      if (this.#hasMemberBehind(shard)) continue;
      const others = this.#others(shard);
      const spaces = await this.#spacesOf(new Set(others));
      const to = others.find((peer) => this.#isFit(shard, peer, spaces.get(peer)));
      if (to === undefined) continue;
      tell(shard, to);
      await this.#transfer(shard, to);
    }
  }

  #isFit(shard: ShardId, peer: PeerNumber, space: LeaderDiskSpace | undefined): boolean {
    if (this.#options.isWitness(peer)) return false;
    return this.#isReady(shard, peer, space) && space?.isFull !== true && rankOf(space) === 0;
  }

  /** Mounts send each change at once to a leader with little free space. False: no quorum has more, or none of it is ready. */
  async #leaveShortDisk(shard: ShardId): Promise<boolean> {
    if (this.#hasMemberBehind(shard)) return false;
    const others = this.#others(shard);
    const spaces = await this.#spacesOf(new Set(others));
    const roomy = others.filter((peer) => hasSpare(spaces.get(peer)));
    const to = roomy.find(
      (peer) => rankOf(spaces.get(peer)) === 0 && this.#isReady(shard, peer, spaces.get(peer)),
    );
    if (to === undefined || !this.#isQuorum(shard, roomy.length)) return false;
    this.#options.log.warn({ event: 'shard.leaves-full-disk', shard, to });
    await this.#transfer(shard, to);
    return true;
  }

  /**
   * Whether a shard that is led here will soon be led by a peer with space, or it is not known yet: who
   * was refused for lack of space should ask again. Begins to look for such a peer.
   */
  isLeaving(shard: ShardId): boolean {
    if (this.#others(shard).length === 0) return false;
    this.leaveFullDisk().catch((error: unknown) =>
      this.#options.log.warn({ event: 'shard.kept', shard, error }),
    );
    return !this.#stuck.has(shard);
  }

  /** Hands over all that is led here if the disk is full, to voters that have space. */
  leaveFullDisk(): Promise<void> {
    this.#leaving ??= this.#leave().finally(() => {
      this.#leaving = undefined;
    });
    return this.#leaving;
  }

  /** Asks the followers of what is led here for their space, those that were not asked lately. */
  async askFollowers(nowMs: number): Promise<void> {
    const due = [...this.#followers()].filter((peer) => {
      const pauseMs = this.#short.has(peer) ? SHORT_ASKED_MS : SPACE_ASKED_MS;
      return nowMs - (this.#askedAtMs.get(peer) ?? Number.NEGATIVE_INFINITY) >= pauseMs;
    });
    for (const peer of due) this.#askedAtMs.set(peer, nowMs);
    const asking = due.map(async (peer) => {
      const space = await this.#options.spaceAt(peer);
      if (space === undefined) return;
      if (space.freeBytes < WRITE_BACK_FREE_BYTES) this.#short.set(peer, space);
      else this.#short.delete(peer);
    });
    await Promise.all(asking);
  }

  /** Whether a shard that is led here commits nothing without a follower whose disk is getting full. */
  needsShortFollower(shard: ShardId): boolean {
    return this.#needs(shard, (peer) => this.#short.has(peer));
  }

  /** The same for a follower whose disk is full: what is left there is for changes that free space. */
  needsFullFollower(shard: ShardId): boolean {
    return this.#needs(shard, (peer) => this.#short.get(peer)?.isFull === true);
  }

  #needs(shard: ShardId, lacksSpace: (peer: PeerNumber) => boolean): boolean {
    if (this.#short.size === 0) return false;
    const others = this.#others(shard);
    const roomy = others.filter((peer) => !lacksSpace(peer)).length;
    return roomy < others.length && !this.#isQuorum(shard, 1 + roomy);
  }

  #isQuorum(shard: ShardId, peers: number): boolean {
    return peers > (this.#options.raft.status(shard)?.membership.voters.length ?? 0) / 2;
  }

  async #leave(): Promise<void> {
    const { spaceHere, log } = this.#options;
    const led = this.#led();
    const here = led.length === 0 ? undefined : await spaceHere();
    this.#isShort = here !== undefined && (here.isFull || !hasSpare(here));
    if (here?.isFull !== true) {
      this.#stuck.clear();
      return;
    }
    const spaces = await this.#spacesOf(this.#followers());
    for (const shard of led) {
      const others = this.#others(shard);
      const roomy = others
        .filter(
          (peer) => spaces.get(peer)?.isFull === false && spaces.get(peer)?.isUnreachable !== true,
        )
        .sort((a, b) => rankOf(spaces.get(a)) - rankOf(spaces.get(b)));
      const to = roomy.find((peer) => this.#isReady(shard, peer, spaces.get(peer))) ?? roomy[0];
      const isKnown = others.every((peer) => spaces.get(peer) !== undefined);
      if (to !== undefined) {
        this.#stuck.delete(shard);
        log.warn({ event: 'shard.leaves-full-disk', shard, to });
        await this.#transfer(shard, to);
      } else if (isKnown) this.#stuck.add(shard);
    }
  }

  async #spacesOf(
    peers: ReadonlySet<PeerNumber>,
  ): Promise<ReadonlyMap<PeerNumber, LeaderDiskSpace | undefined>> {
    const asked = [...peers].map(
      async (peer) => [peer, await this.#options.spaceAt(peer)] as const,
    );
    return new Map(await Promise.all(asked));
  }

  async #transfer(shard: ShardId, to: PeerNumber): Promise<void> {
    const { raft, log } = this.#options;
    await raft
      .transfer(shard, to)
      .catch((error: unknown) => log.warn({ event: 'shard.kept', shard, to, error }));
  }

  #led(): ShardId[] {
    const { raft } = this.#options;
    return raft.shards().filter((shard) => raft.isLeader(shard));
  }

  /** The other voters that are up, of all shards that are led here. */
  #followers(): Set<PeerNumber> {
    return new Set(this.#led().flatMap((shard) => this.#others(shard)));
  }

  /** The other voters of a shard that are up; those that lead least first, and witnesses last. */
  #others(shard: ShardId): PeerNumber[] {
    return this.#voters(shard).filter((member) => this.#options.isUp(member));
  }

  /** The same, up or not. */
  #voters(shard: ShardId): PeerNumber[] {
    const { raft, self, isWitness } = this.#options;
    const voters = (raft.status(shard)?.membership.voters ?? []) as readonly PeerNumber[];
    return voters
      .filter((member) => member !== self)
      .sort(
        (a, b) =>
          Number(isWitness(a)) - Number(isWitness(b)) || this.#leads(a) - this.#leads(b) || a - b,
      );
  }

  #leads(member: PeerNumber): number {
    const { raft } = this.#options;
    return raft.shards().filter((shard) => raft.leaderOf(shard) === member).length;
  }
}

/** Whether a peer is passed over when leaders are spread by one that leads `ledHere` shards. */
function isLeftOut(space: LeaderDiskSpace | undefined, ledHere: number): boolean {
  return (
    space?.isSlow === true || space?.isUnreachable === true || (space?.leads ?? 0) + 2 > ledHere
  );
}

function hasSpare(space: LeaderDiskSpace | undefined): boolean {
  return space !== undefined && space.freeBytes >= SPARE_BYTES;
}

/** 0: fit to lead. A slow disk is worse than little free space: it would hand the shard straight back. */
function rankOf(space: LeaderDiskSpace | undefined): number {
  if (space === undefined || space.isSlow === true) return 2;
  return space.freeBytes >= AMPLE_BYTES ? 0 : 1;
}
