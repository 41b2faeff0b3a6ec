/** One intent log as a peer knows it: whose it is, and where its records lie. */
import type { IntentLogId, SessionId, ShardId } from '@holdfast/protocol';
import { FRAME_HEAD_BYTES, frameOf } from './frame.ts';

/** Where an entry's frame lies. */
export interface EntryPlace {
  readonly index: number;
  readonly segment: string;
  readonly at: number;
  readonly bytes: number;
}

type Heading = readonly [ShardId, SessionId, epoch: number, owner: string];

/** Each record says how far the log was settled, so a restart knows which entries it must find. */
export class KeptLog {
  readonly id: IntentLogId;
  /** Names the certificate whose share of the logs it takes. */
  readonly owner: string;
  /** Grows with each log that a peer begins. */
  readonly number: number;
  /** Nothing is added any more. */
  isSealed = false;
  /** A segment has lost its end, and with it perhaps the last entries. */
  isCut = false;
  /** After a restart: the last position that must be there, as far as the disk knows. */
  acknowledged = 0;
  /** Position of the next entry. */
  next = 1;
  /** The shard has all entries below this position. */
  settled = 1;
  /** The same, as far as the disk knows. */
  #durablySettled = 1;
  /** The segment of the latest heading. */
  #headed: string | undefined;
  /** The durable entries from `#durablySettled` on. Only damage leaves gaps. */
  #entries: EntryPlace[] = [];
  /** Bytes of the entries from `settled` on, whether they are durable or not. */
  readonly #sizes: number[] = [];
  #bytes = 0;

  constructor(id: IntentLogId, owner: string, number: number) {
    this.id = id;
    this.owner = owner;
    this.number = number;
  }

  /** The sealed log that a heading describes. */
  static of(heading: Buffer, number: number): KeptLog {
    const json = heading.toString('utf8', FRAME_HEAD_BYTES);
    const [shard, session, epoch, owner] = JSON.parse(json) as Heading;
    const log = new KeptLog({ shard, session, epoch }, owner, number);
    log.isSealed = true;
    return log;
  }

  /** A frame that says whose the log is. */
  get heading(): Buffer {
    const { shard, session, epoch } = this.id;
    const heading: Heading = [shard, session, epoch, this.owner];
    return frameOf({ index: 0, settled: this.settled }, Buffer.from(JSON.stringify(heading)));
  }

  /** Bytes of the entries that the shard may lack. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Whether it ever got an entry, as far as the disk knows. */
  get isUsed(): boolean {
    return this.#entries.length > 0 || this.#durablySettled > 1;
  }

  /** Counts the next entry. */
  added(bytes: number): void {
    this.next += 1;
    this.#sizes.push(bytes);
    this.#bytes += bytes;
  }

  settle(settled: number): void {
    const count = Math.min(settled, this.next) - this.settled;
    if (count <= 0) return;
    this.settled += count;
    for (const bytes of this.#sizes.splice(0, count)) this.#bytes -= bytes;
  }

  /** A record is durable. Call in the order of the log. */
  written(place: EntryPlace, settled: number): void {
    if (place.index === 0) this.#headed = place.segment;
    else this.#entries.push(place);
    if (settled <= this.#durablySettled) return;
    this.#durablySettled = settled;
    this.settled = Math.max(this.settled, settled);
    this.#entries = this.#entries.filter(({ index }) => index >= settled);
  }

  /** The segments that a restart would need. */
  *segments(): Generator<string> {
    if (this.#headed !== undefined) yield this.#headed;
    for (const { segment } of this.#entries) yield segment;
  }

  /** The durable entries from a position on. If one is missing, its position stands last, without a place. */
  *entriesFrom(from: number): Generator<readonly [index: number, EntryPlace | undefined]> {
    let index = this.#durablySettled;
    for (const entry of this.#entries) {
      if (index >= from) yield [index, entry.index === index ? entry : undefined];
      if (entry.index !== index) return;
      index += 1;
    }
    if ((this.isCut || index <= this.acknowledged) && index >= from) yield [index, undefined];
  }
}
