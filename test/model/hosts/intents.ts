/** The intent logs of peers: the real store on a disk in memory, which now and then loses its power in the middle of a write. */

import { IntentStore, type TakenIntent } from '@holdfast/intent-log';
import type { IntentSink } from '@holdfast/intent-log/stream';
import { MemoryDisk } from '@holdfast/intent-log/testing/memory-disk';
import { frameOf } from '@holdfast/intent-log/testing/writers';
import {
  HoldfastError,
  type IntentLogId,
  type PeerNumber,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import type { Random } from '../../simulation/random.ts';
import { pause } from './virtual-time.ts';

/** Milliseconds of one write and flush, at most. */
const FLUSH_MS_MAX = 3;
/** Small, so that segments are reused within a run. */
const SEGMENT_BYTES = 256 * 1024;
/** Of how many flushes one is cut off, after which the peer starts again. */
const CUT_EVERY = 150;

/** Waits for as long as a message takes, and throws if it is lost. */
export type Travel = () => Promise<void>;

class Peer {
  readonly #disk = new MemoryDisk();
  readonly #random: Random;
  readonly #sockets = new Set<() => void>();
  store = this.#started();

  constructor(random: Random) {
    this.#random = random;
  }

  #started(): IntentStore {
    return new IntentStore({ disk: this.#disk, segmentBytes: SEGMENT_BYTES });
  }

  /** A socket to a log. Like a real one it keeps the order of frames, and ends with the first that is lost. */
  connect(id: IntentLogId, travel: Travel): IntentSink {
    const waiting: PromiseWithResolvers<void>[] = [];
    let [there, back] = [Promise.resolve(), Promise.resolve()];
    let isOpen = true;
    const end = (): void => {
      isOpen = false;
      this.#sockets.delete(end);
      for (const { reject } of waiting.splice(0)) reject(new HoldfastError('UNREACHABLE'));
    };
    this.#sockets.add(end);
    const { store } = this;
    const receive = store.attach(id, {
      durable: () => {
        back = back.then(travel).then(() => waiting.shift()?.resolve(), end);
      },
      refused: end,
    });
    const send = (frame: Buffer): void => {
      there = there.then(travel).then(() => {
        if (!isOpen) return;
        receive(frame);
        void this.#flush();
      }, end);
    };
    return {
      get isOpen() {
        return isOpen;
      },
      append: (frame) => {
        const durable = Promise.withResolvers<void>();
        waiting.push(durable);
        if (isOpen) send(frame);
        else end();
        return durable.promise;
      },
      settle: (settled) => send(frameOf({ index: 0, settled })),
      close: () => {},
    };
  }

  async #flush(): Promise<void> {
    await pause(this.#random.between(0, FLUSH_MS_MAX));
    const isCut = this.#random.between(1, CUT_EVERY) === 1;
    if (isCut) this.#disk.tear = () => this.#random.chance(0.5);
    this.store.flush();
    if (!isCut) return;
    this.#disk.tear = undefined;
    for (const end of this.#sockets) end();
    this.store = this.#started();
  }
}

/** The intent logs of all peers. */
export class PeersIntents {
  readonly #peers: readonly Peer[];
  readonly #areLost: boolean;
  /** How often a leader has begun to read a log. */
  reads = 0;

  /** `areLost`: something is wrong, and whoever wants to read them finds nothing. */
  constructor(peers: number, random: Random, { areLost }: { readonly areLost: boolean }) {
    this.#peers = Array.from({ length: peers }, () => new Peer(random));
    this.#areLost = areLost;
  }

  /** As openIntentLog. */
  async open(number: PeerNumber, id: IntentLogId, travel: Travel): Promise<IntentSink> {
    const peer = this.#peers[number - 1] as Peer;
    await travel();
    peer.store.begin(id, id.session);
    await travel();
    return peer.connect(id, travel);
  }

  /** As TakeIntents. */
  readonly take = async (
    peer: PeerNumber,
    id: IntentLogId,
    from: number,
  ): Promise<readonly TakenIntent[]> => {
    if (from === 1) this.reads += 1;
    await pause(1);
    const taken = (this.#peers[peer - 1] as Peer).store.take(id, from);
    return this.#areLost ? [] : taken;
  };

  ended(shard: ShardId, session: SessionId): void {
    for (const { store } of this.#peers) store.ended(shard, session);
  }
}
