/** The events that one peer keeps. */
import type { Log } from '@holdfast/runtime';
import { HISTORY_LIMITS } from '../limits.ts';
import type { EventPage, EventQuery } from '../questions.ts';
import type { ClusterEvent } from './event.ts';
import { appendEvents, readEventFile, type StoredEvent, writeEventFile } from './event-file.ts';

/** Lines of the file that may be obsolete, besides as many as there are events, before it is written anew. */
const OBSOLETE_LINES = 1_000;

/** Options of {@link EventStore}. */
export interface EventStoreOptions {
  readonly path: string;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  readonly log: Log;
  /** Default {@link HISTORY_LIMITS}.eventsMax. */
  readonly eventsMax?: number;
}

/** Keeps all events in memory, and a copy in a file. */
export class EventStore {
  readonly #options: EventStoreOptions;
  /** By id, in the order of their cursors. */
  readonly #events = new Map<string, StoredEvent>();
  #cursor = 0;
  #savedCursor = 0;
  /** Undefined while the file is missing or unsound. */
  #lines: number | undefined;

  constructor(options: EventStoreOptions) {
    this.#options = options;
  }

  /** When the newest event came, in milliseconds since 1970; 0 without any. */
  get cursor(): number {
    return this.#cursor;
  }

  /** Reads the file, before any other call. What cannot be read is logged and left out. */
  async load(): Promise<void> {
    const { path, log } = this.#options;
    let lines = 0;
    const damage = await readEventFile(path, (stored) => {
      lines += 1;
      this.#put(stored);
    }).catch((error: NodeJS.ErrnoException) => error.code ?? error.message);
    this.#savedCursor = this.#cursor;
    if (damage === 0) this.#lines = lines;
    else if (damage !== 'ENOENT') log.warn({ event: 'history.damaged', path, damage });
  }

  /** Adds an event, unless it is known with that count already, or too old. */
  add(event: ClusterEvent): void {
    const now = this.#options.now();
    if (event.count <= (this.#events.get(event.id)?.event.count ?? 0)) return;
    if (Date.parse(event.at) < now - HISTORY_LIMITS.eventMsMax) return;
    this.#put({ cursor: Math.max(this.#cursor + 1, Math.floor(now)), event });
  }

  #put(stored: StoredEvent): void {
    const { eventsMax = HISTORY_LIMITS.eventsMax } = this.#options;
    this.#cursor = Math.max(this.#cursor, stored.cursor);
    this.#events.delete(stored.event.id);
    this.#events.set(stored.event.id, stored);
    if (this.#events.size > eventsMax) this.#evict(Math.ceil(eventsMax / 100));
  }

  /** Drops the oldest events of the host that has the most, so that one host cannot push out those of the others. */
  #evict(count: number): void {
    const byHost = Map.groupBy(this.#events.values(), ({ event }) => event.reportedBy);
    const [most = []] = [...byHost.values()].sort((a, b) => b.length - a.length);
    for (const { event } of most.slice(0, count)) this.#events.delete(event.id);
  }

  /** See {@link EventQuery}. */
  find(query: EventQuery): EventPage {
    const { sinceMs, untilMs, host, volume, after, limit } = query;
    const since = new Date(sinceMs ?? 0).toISOString();
    const until = untilMs === undefined ? undefined : new Date(untilMs).toISOString();
    const found = this.#events
      .values()
      .filter(
        ({ cursor, event }) =>
          cursor > (after ?? 0) &&
          event.at >= since &&
          (until === undefined || event.at <= until) &&
          (host === undefined || event.host === host) &&
          (volume === undefined || event.volume === volume),
      )
      .toArray();
    const hasMore = found.length > limit;
    const page = after === undefined ? found.sort(byTime).slice(-limit) : found.slice(0, limit);
    const cursor = after !== undefined && hasMore ? page.at(-1)?.cursor : undefined;
    return {
      events: page.sort(byTime).map(({ event }) => event),
      cursor: cursor ?? this.#cursor,
      hasMore,
    };
  }

  /** For each topic the event that came last. The order of arrival is used because clocks of hosts differ. */
  latestByTopic(): Map<string, ClusterEvent> {
    const latest = new Map<string, ClusterEvent>();
    for (const { event } of this.#events.values())
      if (event.topic !== undefined) latest.set(event.topic, event);
    return latest;
  }

  /** Whether there is something to {@link save}. */
  get isDirty(): boolean {
    return this.#cursor > this.#savedCursor;
  }

  /** Drops the events that are too old. */
  expire(): void {
    const oldest = new Date(this.#options.now() - HISTORY_LIMITS.eventMsMax).toISOString();
    for (const [id, { event }] of this.#events) if (event.at < oldest) this.#events.delete(id);
  }

  /** Writes what is new; one call at a time. Throws what the file system does, and then the next call writes all. */
  async save(): Promise<void> {
    if (!this.isDirty) return;
    const [cursor, lines, all] = [this.#cursor, this.#lines, [...this.#events.values()]];
    this.#lines = undefined;
    if (lines === undefined || lines > 2 * all.length + OBSOLETE_LINES) {
      await writeEventFile(this.#options.path, all);
      this.#lines = all.length;
    } else {
      const fresh = all.filter((stored) => stored.cursor > this.#savedCursor);
      await appendEvents(this.#options.path, fresh);
      this.#lines = lines + fresh.length;
    }
    this.#savedCursor = cursor;
  }
}

function byTime(a: StoredEvent, b: StoredEvent): number {
  if (a.event.at === b.event.at) return a.cursor - b.cursor;
  return a.event.at < b.event.at ? -1 : 1;
}
