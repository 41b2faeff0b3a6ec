/** The shard of a volume, in memory: the state machine and what its leaders do, without consensus and disks. */
import {
  type ChunkId,
  type CommandResult,
  encode,
  FEATURE_LEVEL,
  HoldfastError,
  INTERNAL_SESSION,
  type Operation,
  type PeerNumber,
  ROOT_VOLUME,
  type ShardId,
  type VolumeNumber,
} from '@holdfast/protocol';
import { VolumeShard } from '../../../packages/shard/src/shard.ts';
import { VolumeService } from '../../../packages/shard/src/volume-service.ts';
import type { Random } from '../../simulation/random.ts';
import { ValueState } from '../value-state.ts';
import { PeersIntents } from './intents.ts';
import { pause } from './virtual-time.ts';

/** The only shard, and its only volume. */
export const SHARD = 1 as ShardId;
export const VOLUME = 1 as VolumeNumber;
const VOLUME_OPTIONS = { mode: 0o755, uid: 0, gid: 0, quotaBytes: 0, quotaInodes: 0 };

/** Milliseconds for an entry to be committed, or for a leader to be confirmed, at most. */
const COMMIT_MS_MAX = 4;

/** What a replica keeps on disk, here in memory. */
class ReplicaState extends ValueState {
  readonly shard = SHARD;
  readonly isInvalid = false;
  readonly digest = '';
  applied = 0;

  setApplied(index: number): void {
    this.applied = index;
  }
}

/** The shard, with as many peers as may lead it. They share one state, which every one of them would come to. */
export class TestShard {
  readonly #random: Random;
  readonly #machine = new VolumeShard(new ReplicaState() as never);
  readonly #services: readonly VolumeService[];
  #leader: PeerNumber | 0 = 0;
  #index = 0;
  /** Resolves when all entries so far are applied. */
  #log: Promise<void> = Promise.resolve();

  readonly intents: PeersIntents;

  constructor(
    peers: number,
    random: Random,
    {
      deleteChunks,
      areIntentsLost,
    }: {
      readonly deleteChunks: (chunks: readonly ChunkId[]) => void;
      readonly areIntentsLost: boolean;
    },
  ) {
    this.#random = random;
    this.intents = new PeersIntents(peers, random.fork(), { areLost: areIntentsLost });
    this.#machine.onApplied(({ session, operation }) => {
      if (operation.op === 'close-session') this.intents.ended(SHARD, session);
      if (operation.op === 'expire-session') this.intents.ended(SHARD, operation.expired);
    });
    this.#services = Array.from({ length: peers }, (_, index) => {
      const number = (index + 1) as PeerNumber;
      const host = {
        leaderOf: () => this.#leader,
        isLeader: () => this.#leader === number,
        readBarrier: () => this.#confirm(number),
        propose: (_shard: ShardId, data: Uint8Array) => this.#propose(number, data),
      };
      return new VolumeService(this.#machine, {
        raft: host,
        takeIntents: this.intents.take,
        deleteChunks: async (chunks) => {
          deleteChunks(chunks);
          return chunks;
        },
      });
    });
    const numbers = { sequence: 1, answeredBelow: 1, timeNs: 1n };
    for (const [volume, operation] of [
      [ROOT_VOLUME, { op: 'prepare-level', level: FEATURE_LEVEL }],
      [ROOT_VOLUME, { op: 'raise-level', level: FEATURE_LEVEL }],
      [VOLUME, { op: 'init-volume', name: 'v', ...VOLUME_OPTIONS }],
    ] as const) {
      const command = { v: 1, session: INTERNAL_SESSION, ...numbers, volume, operation };
      this.#machine.apply([{ index: ++this.#index, data: encode(command) } as never]);
    }
  }

  get peers(): readonly PeerNumber[] {
    return this.#services.map((_, index) => (index + 1) as PeerNumber);
  }

  /** How many entries have been committed. */
  get commits(): number {
    return this.#index;
  }

  /** The service of a peer. Throws NOT_LEADER. */
  service(peer: PeerNumber): VolumeService {
    const service = this.#services[peer - 1];
    if (service === undefined || this.#leader !== peer) throw this.#notLeader();
    return service;
  }

  /** Has the leader do an operation of its own, if there is one and it can. */
  async run(operation: Operation): Promise<void> {
    try {
      await this.service(this.#leader as PeerNumber).run(VOLUME, operation);
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
  }

  /** Ends all holds, as a snapshot does. */
  recallAll(): Promise<void> {
    return this.run({ op: 'set-quota', quotaBytes: 0, quotaInodes: 0 });
  }

  /** Another peer leads from now on, or none does. */
  lead(peer: PeerNumber | 0): void {
    const before = this.#leader;
    this.#leader = peer;
    for (const [number, isLeader] of [
      [before, false],
      [peer, true],
    ] as const) {
      const term = number as never;
      if (number !== 0 && before !== peer)
        this.#services[number - 1]?.leaderChanged({ shard: SHARD, isLeader, term, leader: peer });
    }
  }

  async close(): Promise<void> {
    this.lead(0);
    await Promise.all(this.#services.map((service) => service.close()));
  }

  #notLeader(): HoldfastError {
    return new HoldfastError('NOT_LEADER', undefined, { detail: { leader: this.#leader } });
  }

  async #confirm(peer: PeerNumber): Promise<void> {
    const before = this.#log;
    await pause(this.#random.between(0, COMMIT_MS_MAX));
    // What an earlier leader had in its log comes first.
    await before;
    if (this.#leader !== peer) throw this.#notLeader();
  }

  async #propose(peer: PeerNumber, data: Uint8Array): Promise<CommandResult> {
    if (this.#leader !== peer) throw this.#notLeader();
    const applied = this.#commit(peer, this.#log, data);
    this.#log = applied.then(() => {});
    const result = await applied;
    if (result === undefined || this.#leader !== peer) throw new HoldfastError('UNKNOWN_OUTCOME');
    return result;
  }

  /** Undefined: the entry went with its leader. */
  async #commit(
    peer: PeerNumber,
    before: Promise<void>,
    data: Uint8Array,
  ): Promise<CommandResult | undefined> {
    await pause(this.#random.between(1, COMMIT_MS_MAX));
    await before;
    if (this.#leader !== peer && this.#random.chance(0.5)) return undefined;
    const entry = { index: ++this.#index, data } as never;
    return this.#machine.apply([entry])[0] as CommandResult;
  }
}
