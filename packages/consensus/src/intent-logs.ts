/**
 * The intent logs that sessions keep on this peer: what programs have synced, until the shard has it. They lie in the
 * write-ahead log of consensus, and share its flushes.
 */
import {
  decode,
  encode,
  HoldfastError,
  type IntentLogId,
  type SessionId,
  type ShardId,
} from '@holdfast/protocol';
import { EMPTY_MEMBERSHIP, type Entry } from '@holdfast/raft';
import type { GroupLog } from './group-log.ts';
import type { Wal } from './wal.ts';

/** Groups of the write-ahead log with lower numbers are shards. */
const FIRST_INTENT_GROUP = 2 ** 16;
const GROUPS_MAX = 2 ** 32;
/** Terms of entries, and of a log whose entries a leader has taken: nothing is added to it any more. */
const OPEN = 1;
const TAKEN = 2;
/** Bytes of entries in one answer, above which the next ones are left to the next question. */
const TAKEN_BYTES = 2 ** 21;

/** One entry as the write-ahead log has it: each says whose it is, since the older ones go. */
type StoredIntent = readonly [ShardId, SessionId, epoch: number, intent: Uint8Array, owner: string];

/** Logs of one peer. */
const LOGS_MAX = 8_192;
/** Logs of one owner on a peer. A mount has one or two for each shard, and a cluster has at most 64 shards. */
const OWNER_LOGS_MAX = 256;
/**
 * Bytes of one log that the shard may not have yet: more than a mount lets wait, and little enough to be written again when
 * the log's oldest file is given back.
 */
const LOG_BYTES_MAX = 3 * 2 ** 20;

type LogFile = Pick<Wal, 'groups' | 'create' | 'append' | 'compact' | 'drop' | 'isScarce'>;

/** A log that is here. */
interface KnownLog {
  readonly group: number;
  readonly owner: string;
  /** Of its entries, by their position in the write-ahead log. */
  readonly bytes: Map<number, number>;
  bytesSum: number;
}

/** What is to be added to an intent log. */
export interface NextIntent {
  /** Position in the log, 1 for the first: they follow one another. */
  readonly index: number;
  /** The shard has all below this position. */
  readonly settled: number;
  readonly intent: Uint8Array;
}

/** The shards that a write-ahead log knows, in order, and their logs. */
export function shardLogs({ groups }: Pick<Wal, 'groups'>): (readonly [ShardId, GroupLog])[] {
  return [...groups]
    .filter(([group]) => group < FIRST_INTENT_GROUP)
    .map(([group, log]) => [group as ShardId, log] as const)
    .sort(([one], [other]) => one - other);
}

/** The intent logs of this peer. */
export class IntentLogs {
  readonly #wal: LogFile;
  readonly #isOutdated: () => boolean;
  readonly #logs = new Map<string, KnownLog>();
  readonly #beginning = new Map<string, { readonly owner: string; readonly done: Promise<void> }>();
  #nextGroup = FIRST_INTENT_GROUP;

  /** `isOutdated`: whether the peer went back in time, so that its logs may lack their ends. */
  constructor(wal: LogFile, isOutdated: () => boolean = () => false) {
    this.#wal = wal;
    this.#isOutdated = isOutdated;
    for (const [group, log] of wal.groups) {
      if (group < FIRST_INTENT_GROUP) continue;
      this.#nextGroup = Math.max(this.#nextGroup, group + 1);
      const [first] = entriesFrom(log, log.firstIndex(), 1);
      const known = first && this.#logs.get(nameOf(first));
      // One that was cut off while it was made, and was made again.
      const rival = known && wal.groups.get(known.group);
      const isLonger = log.lastIndex() > (rival?.lastIndex() ?? 0);
      if (first === undefined || !isLonger) this.#forget(group);
      else {
        if (known !== undefined) this.#forget(known.group);
        const owner = storedIn(first)[4];
        this.#logs.set(nameOf(first), { group, owner, bytes: new Map(), bytesSum: 0 });
      }
    }
  }

  /**
   * Makes a log, durably; nothing when it is there. `owner` names the certificate whose share of the logs it takes.
   * OVERLOADED when that owner or this peer has too many, or the disk is nearly full.
   */
  begin(id: IntentLogId, owner: string): Promise<void> {
    const name = keyOf(id);
    if (this.#logs.has(name)) return Promise.resolve();
    const known = this.#beginning.get(name);
    if (known !== undefined) return known.done;
    const done = this.#begin(id, name, owner).finally(() => this.#beginning.delete(name));
    this.#beginning.set(name, { owner, done });
    return done;
  }

  async #begin(id: IntentLogId, name: string, owner: string): Promise<void> {
    const group = this.#nextGroup;
    const all = [...this.#logs.values(), ...this.#beginning.values()];
    if (all.filter((log) => log.owner === owner).length >= OWNER_LOGS_MAX)
      throw new HoldfastError('OVERLOADED', `${owner} has ${OWNER_LOGS_MAX} intent logs already`);
    if (all.length >= LOGS_MAX || group >= GROUPS_MAX || this.#wal.isScarce)
      throw new HoldfastError('OVERLOADED', 'there is no space for another intent log');
    this.#nextGroup += 1;
    await this.#wal.create(group, EMPTY_MEMBERSHIP);
    await this.#wal.append({ group, entries: [entryOf(id, owner, 1, NOTHING)], mustSync: true });
    this.#logs.set(name, { group, owner, bytes: new Map(), bytesSum: 0 });
  }

  /** The owner that a log was begun with; undefined when the log is not here. */
  ownerOf(id: IntentLogId): string | undefined {
    return this.#logs.get(keyOf(id))?.owner;
  }

  /**
   * Adds to a log; durable when it resolves. CONFLICT when the log is not here, when it was taken, or when an entry
   * before this one is missing; OVERLOADED when too much of it has not reached the shard, or the disk is nearly full.
   */
  async append(id: IntentLogId, { index, settled, intent }: NextIntent): Promise<void> {
    const known = this.#logs.get(keyOf(id));
    const log = known && this.#wal.groups.get(known.group);
    if (known === undefined || log === undefined || log.hardState.term === TAKEN)
      throw new HoldfastError('CONFLICT', 'this peer takes nothing more into that intent log');
    this.settle(id, settled);
    if (known.bytesSum > LOG_BYTES_MAX || this.#wal.isScarce)
      throw new HoldfastError('OVERLOADED', 'there is no space in that intent log');
    // The first entry is the one that it was begun with.
    if (log.lastIndex() !== index)
      throw new HoldfastError('CONFLICT', 'an entry of the intent log is missing');
    const { group, owner } = known;
    if (index === 1) this.#dropOlder(id, group);
    const entries = [entryOf(id, owner, index + 1, intent)];
    known.bytes.set(index + 1, intent.length);
    known.bytesSum += intent.length;
    await this.#wal.append({ group, entries, mustSync: true });
  }

  /** The shard has all entries of a log below a position. The last one stays, to tell whose log it is. */
  settle(id: IntentLogId, settled: number): void {
    const known = this.#logs.get(keyOf(id));
    const log = known && this.#wal.groups.get(known.group);
    if (known === undefined || log === undefined) return;
    const last = Math.min(settled, log.lastIndex() - 1);
    if (last < log.firstIndex()) return;
    this.#wal.compact(known.group, { index: last, term: OPEN, membership: EMPTY_MEMBERSHIP });
    for (const [at, bytes] of known.bytes) {
      if (at > last) break;
      known.bytes.delete(at);
      known.bytesSum -= bytes;
    }
  }

  /**
   * What the session had in logs before is in the shard: it has begun to use this one. Calls of a killed daemon may come late,
   * and epochs follow a clock. So a log is older only if both its epoch and its beginning here say so.
   */
  #dropOlder(id: IntentLogId, ownGroup: number): void {
    const common = prefixOf(id);
    for (const [name, { group }] of this.#logs) {
      if (group >= ownGroup || !name.startsWith(common)) continue;
      if (Number(name.slice(common.length)) < id.epoch) this.#drop(name, group);
    }
  }

  /**
   * The entries of a log from a position on, in order; some at a time, none: that is all. Once any were asked for, nothing
   * is added any more. NOT_FOUND when the log is not here, NO_QUORUM while it may be outdated.
   */
  async take(
    id: IntentLogId,
    from: number,
  ): Promise<readonly { readonly index: number; readonly intent: Uint8Array }[]> {
    if (this.#isOutdated()) throw new HoldfastError('NO_QUORUM', 'this peer went back in time');
    const group = this.#logs.get(keyOf(id))?.group;
    const log = group === undefined ? undefined : this.#wal.groups.get(group);
    if (group === undefined || log === undefined)
      throw new HoldfastError('NOT_FOUND', 'this peer does not have that intent log');
    const hardState = { term: TAKEN, vote: 0, commit: 0 };
    // Also when another leader has asked before: it may not be durable yet.
    await this.#wal.append({ group, hardState, mustSync: true });
    const entries = entriesFrom(log, Math.max(from + 1, log.firstIndex()), TAKEN_BYTES);
    return entries
      .filter(({ index }) => index > 1)
      .map((entry) => ({ index: entry.index - 1, intent: storedIn(entry)[3] }));
  }

  /** A session has ended: nobody asks for its logs any more. */
  ended(shard: ShardId, session: SessionId): void {
    const common = prefixOf({ shard, session });
    for (const [name, { group }] of this.#logs)
      if (name.startsWith(common)) this.#drop(name, group);
  }

  #drop(name: string, group: number): void {
    this.#logs.delete(name);
    this.#forget(group);
  }

  #forget(group: number): void {
    // When the disk fails the whole peer stops; it is dropped again by whoever finds it.
    this.#wal.drop(group).catch(() => {});
  }

  /** Sessions that have a log here. */
  get sessions(): readonly (readonly [ShardId, SessionId])[] {
    return [...this.#logs.keys()].map((name) => {
      const [shard, session] = name.split('/');
      return [Number(shard) as ShardId, session as SessionId] as const;
    });
  }
}

const NOTHING = new Uint8Array();

function prefixOf({ shard, session }: Pick<IntentLogId, 'shard' | 'session'>): string {
  return `${shard}/${session}/`;
}

function keyOf(id: IntentLogId): string {
  return `${prefixOf(id)}${id.epoch}`;
}

function entryOf(
  { shard, session, epoch }: IntentLogId,
  owner: string,
  index: number,
  intent: Uint8Array,
): Entry {
  const stored: StoredIntent = [shard, session, epoch, intent, owner];
  return { index, term: OPEN, kind: 'normal', data: encode(stored) };
}

function storedIn({ data }: Entry): StoredIntent {
  return decode<StoredIntent>(data);
}

function nameOf(entry: Entry): string {
  const [shard, session, epoch] = storedIn(entry);
  return keyOf({ shard, session, epoch });
}

function entriesFrom(
  log: { entries(from: number, to: number, bytesMax: number): readonly Entry[] | 'compacted' },
  from: number,
  bytesMax: number,
): readonly Entry[] {
  const entries = log.entries(from, Number.MAX_SAFE_INTEGER, bytesMax);
  return entries === 'compacted' ? [] : entries;
}
