/** The way between hosts and the leader of a shard: calls take time, get lost, and find the next leader. */
import type { IntentSink } from '@holdfast/intent-log/stream';
import { HoldfastError, type IntentLogId, type PeerNumber, type ShardId } from '@holdfast/protocol';
import { BoundedWait, followLeader } from '@holdfast/runtime';
import type { SessionNoticeHeader } from '../../../packages/shard/src/sessions/leases.ts';
import type { VolumeService } from '../../../packages/shard/src/volume-service.ts';
import type { Random } from '../../simulation/random.ts';
import type { TestShard } from './shard.ts';
import { pause } from './virtual-time.ts';

/** Milliseconds of one way, at most. */
const WAY_MS_MAX = 3;
/** Milliseconds until a call without an answer is given up. */
const TRY_MS = 8_000;
/** Of how many answers one is lost. */
const LOST_EVERY = 200;

type Header = Record<string, never>;

/** What a host has of the network. */
export class Wire {
  readonly #shard: TestShard;
  readonly #random: Random;
  readonly #onNotice: (notice: SessionNoticeHeader) => void;
  #leader: PeerNumber | 0 = 0;
  /** The connection: another one after each cut. */
  #channel = this.#connect();
  isCut = false;
  /** Only the leader is out of reach: peers that keep intent logs are not. */
  #isPartly = false;

  constructor(shard: TestShard, random: Random, onNotice: (notice: SessionNoticeHeader) => void) {
    this.#shard = shard;
    this.#random = random;
    this.#onNotice = onNotice;
  }

  #connect() {
    const channel = {
      isOpen: true,
      notify: (_method: string, header: unknown): void => {
        void this.#way().then(() => {
          if (channel.isOpen && !this.isCut) this.#onNotice(header as SessionNoticeHeader);
        });
      },
    };
    return channel;
  }

  /** Nothing comes or goes any more, until it is {@link mend}ed. */
  cut(isPartly = false): void {
    this.isCut = true;
    this.#isPartly = isPartly;
    this.#channel.isOpen = false;
  }

  mend(): void {
    this.isCut = false;
    this.#channel = this.#connect();
  }

  #way(): Promise<void> {
    return pause(this.#random.between(0, WAY_MS_MAX));
  }

  /** Begins an intent log on a peer. */
  openLog = (peer: PeerNumber, id: IntentLogId): Promise<IntentSink> =>
    this.#shard.intents.open(peer, id, async () => {
      await this.#way();
      const isThere = (!this.isCut || this.#isPartly) && this.#random.between(1, LOST_EVERY) > 1;
      if (!isThere) throw new HoldfastError('UNREACHABLE');
    });

  /** As Cluster.callLeader. */
  callLeader = async (
    _shard: ShardId,
    method: string,
    header: unknown,
    signal?: AbortSignal,
  ): Promise<{ header: never; retried: boolean }> => {
    let retried = false;
    const search = {
      leader: () => this.#leader,
      members: () => this.#shard.peers,
      wait: new BoundedWait(0, signal),
      isPassing: ({ kind }: HoldfastError) => kind === 'outage',
      onFailure: ({ code, detail }: HoldfastError) => {
        this.#leader = 0;
        const isUndone = code === 'NOT_LEADER' && detail['isOutcomeUnknown'] !== true;
        if (!isUndone && code !== 'OVERLOADED') retried = true;
      },
    };
    return followLeader(search, async (peer) => {
      const answer = await this.#try(peer, method, header as Header);
      this.#leader = peer;
      return { header: answer as never, retried };
    });
  };

  async #try(peer: PeerNumber, method: string, header: Header): Promise<unknown> {
    const abort = new AbortController();
    const late = Promise.withResolvers<never>();
    const timer = setTimeout(() => {
      abort.abort();
      late.reject(new HoldfastError('UNREACHABLE'));
    }, TRY_MS);
    try {
      return await Promise.race([late.promise, this.#ask(peer, method, header, abort.signal)]);
    } finally {
      clearTimeout(timer);
    }
  }

  async #ask(
    peer: PeerNumber,
    method: string,
    header: Header,
    signal: AbortSignal,
  ): Promise<unknown> {
    const arrives = async (): Promise<void> => {
      await this.#way();
      if (this.isCut) await new Promise(() => {});
    };
    await arrives();
    try {
      const answer = await this.#answerOf(this.#shard.service(peer), method, header, signal);
      if (this.#random.between(1, LOST_EVERY) === 1) throw new HoldfastError('UNREACHABLE');
      return answer;
    } finally {
      await arrives();
    }
  }

  async #answerOf(
    service: VolumeService,
    method: string,
    { command, session, volume, view, hasSuccessor, question, isUsed }: Header,
    signal: AbortSignal,
  ): Promise<unknown> {
    switch (method) {
      case 'meta.execute':
        return service.execute(command as never, signal);
      case 'meta.view':
        return service.view({ session, volume, view } as never, signal);
      case 'meta.keepalive': {
        const answer = await service.keepalive(session as never, this.#channel, {
          hasSuccessor,
        } as never);
        return { ...answer, hasAmpleSpace: true };
      }
      case 'meta.answer':
        service.answered(session as never, question as never, { isUsed } as never);
        return {};
      default:
        throw new Error(`nobody answers ${method}`);
    }
  }
}
