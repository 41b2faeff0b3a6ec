/** The intent logs of peers that never fail, with a write-ahead log in memory. */

import {
  HoldfastError,
  type IntentLogId,
  type PeerNumber,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import { GroupLog } from '../../../packages/consensus/src/group-log.ts';
import { IntentLogs } from '../../../packages/consensus/src/intent-logs.ts';
import type { Wal, WalRequest } from '../../../packages/consensus/src/wal.ts';
import type { TakenIntent } from '../../../packages/node/src/shards/intent-log/replay.ts';
import type { Random } from '../../simulation/random.ts';
import { pause } from './virtual-time.ts';

/** Milliseconds of one write and flush, at most. */
const FLUSH_MS_MAX = 3;

/** As far as intent logs use it. */
class LogInMemory
  implements Pick<Wal, 'groups' | 'create' | 'append' | 'compact' | 'drop' | 'isScarce'>
{
  readonly isScarce = false;
  readonly groups = new Map<number, GroupLog>();
  readonly #random: Random;
  #tail: Promise<void> = Promise.resolve();

  constructor(random: Random) {
    this.#random = random;
  }

  async create(group: number): Promise<GroupLog> {
    const log = new GroupLog(group, () => {
      throw new Error('all entries are in memory');
    });
    this.groups.set(group, log);
    return log;
  }

  append({ group, entries, hardState }: WalRequest): Promise<void> {
    const log = this.groups.get(group);
    if (log === undefined) return Promise.reject(new HoldfastError('INTERNAL'));
    if (entries !== undefined) log.append(entries);
    if (hardState !== undefined) log.hardState = hardState;
    const before = this.#tail;
    this.#tail = pause(this.#random.between(0, FLUSH_MS_MAX)).then(() => before);
    return this.#tail;
  }

  compact(group: number, mark: Parameters<Wal['compact']>[1]): void {
    this.groups.get(group)?.compact(mark);
  }

  async drop(group: number): Promise<void> {
    this.groups.delete(group);
  }
}

/** The intent logs of all peers. */
export class PeersIntents {
  readonly #logs: readonly IntentLogs[];
  readonly #areLost: boolean;
  /** How often a leader has begun to read a log. */
  reads = 0;

  /** `areLost`: something is wrong, and whoever wants to read them finds nothing. */
  constructor(peers: number, random: Random, { areLost }: { readonly areLost: boolean }) {
    this.#logs = Array.from({ length: peers }, () => new IntentLogs(new LogInMemory(random)));
    this.#areLost = areLost;
  }

  /** What a mount asks of a peer. */
  async call(peer: PeerNumber, method: string, header: never): Promise<void> {
    const logs = this.#logs[peer - 1] as IntentLogs;
    const { settled, session } = header as { settled: number; session: SessionId };
    if (method === 'intents.begin') await logs.begin(header, session);
    else if (method === 'intents.settle') logs.settle(header, settled);
    else await logs.append(header, header);
  }

  /** As TakeIntents. */
  readonly take = async (
    peer: PeerNumber,
    id: IntentLogId,
    from: number,
  ): Promise<readonly TakenIntent[]> => {
    if (from === 1) this.reads += 1;
    await pause(1);
    const taken = await (this.#logs[peer - 1] as IntentLogs).take(id, from);
    return this.#areLost ? [] : taken;
  };

  ended(shard: ShardId, session: SessionId): void {
    for (const logs of this.#logs) logs.ended(shard, session);
  }
}
