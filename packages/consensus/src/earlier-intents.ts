/** Reads and frees the intent logs of feature levels 1 and 2, which lie in the write-ahead log and may hold synced writes. */
import {
  decode,
  HoldfastError,
  type IntentLogId,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import type { Entry } from '@holdfast/raft';
import type { GroupLog } from './group-log.ts';
import type { Wal } from './wal.ts';

/** Groups of the write-ahead log with lower numbers are shards. */
const FIRST_INTENT_GROUP = 2 ** 16;
/** Bytes of entries in one answer, above which the next ones are left to the next question. */
const TAKEN_BYTES = 2 ** 21;

/** One entry: each says whose it is. The first of a log has no intent, and the others lie one above their position. */
type StoredIntent = readonly [ShardId, SessionId, epoch: number, intent: Uint8Array, owner: string];

type LogFile = Pick<Wal, 'groups' | 'drop'>;

/** The shards that a write-ahead log knows, in order, and their logs. */
export function shardLogs({ groups }: Pick<Wal, 'groups'>): (readonly [ShardId, GroupLog])[] {
  return [...groups]
    .filter(([group]) => group < FIRST_INTENT_GROUP)
    .map(([group, log]) => [group as ShardId, log] as const)
    .sort(([one], [other]) => one - other);
}

/** As KeptLogs of @holdfast/intent-log. */
export class EarlierIntents {
  readonly #wal: LogFile;
  readonly #logs = new Map<GroupLog, IntentLogId>();

  constructor(wal: LogFile) {
    this.#wal = wal;
    for (const [group, log] of wal.groups) {
      if (group < FIRST_INTENT_GROUP) continue;
      const [first] = entriesFrom(log, log.firstIndex(), 1);
      if (first === undefined) this.#drop(log);
      else {
        const [shard, session, epoch] = decode<StoredIntent>(first.data);
        this.#logs.set(log, { shard, session, epoch });
      }
    }
  }

  get sessions(): readonly (readonly [ShardId, SessionId])[] {
    return Array.from(this.#logs.values(), ({ shard, session }) => [shard, session] as const);
  }

  async take(
    { shard, session, epoch }: IntentLogId,
    from: number,
  ): Promise<readonly { readonly index: number; readonly intent: Uint8Array }[]> {
    // One that was cut off while it was made may have been made again.
    const [log] = this.#logsOf(shard, session)
      .filter((one) => this.#logs.get(one)?.epoch === epoch)
      .sort((one, other) => other.lastIndex() - one.lastIndex());
    if (log === undefined)
      throw new HoldfastError('NOT_FOUND', 'this peer does not have that intent log');
    return entriesFrom(log, Math.max(from + 1, log.firstIndex()), TAKEN_BYTES)
      .filter(({ index }) => index > 1)
      .map(({ index, data }) => ({ index: index - 1, intent: decode<StoredIntent>(data)[3] }));
  }

  ended(shard: ShardId, session: SessionId): void {
    for (const log of this.#logsOf(shard, session)) this.#drop(log);
  }

  #logsOf(shard: ShardId, session: SessionId): GroupLog[] {
    return [...this.#logs]
      .filter(([, id]) => id.shard === shard && id.session === session)
      .map(([log]) => log);
  }

  #drop(log: GroupLog): void {
    this.#logs.delete(log);
    // When the disk fails the whole peer stops; it is dropped again by whoever finds it.
    this.#wal.drop(log.group).catch(() => {});
  }
}

function entriesFrom(log: GroupLog, from: number, bytesMax: number): readonly Entry[] {
  const entries = log.entries(from, Number.MAX_SAFE_INTEGER, bytesMax);
  return entries === 'compacted' ? [] : entries;
}
