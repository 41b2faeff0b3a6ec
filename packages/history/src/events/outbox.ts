/** The newest events of one process, until they are reported. */
import { randomBytes } from 'node:crypto';
import { HISTORY_LIMITS } from '../limits.ts';
import { NAME_MAX, type NewEvent, printable, type ReportedEvent } from './event.ts';

/** Milliseconds from an event's first time in which repeats only raise its count. */
const FOLD_MS = 600_000;
/** Events that wait. When no peer takes them, the oldest are dropped. */
const WAITING_MAX = 1_000;

interface Entry {
  readonly event: ReportedEvent;
  readonly revision: number;
}

/**
 * Gives events their id and time, and folds the repeats of a warning or an error. A change of state is never folded: its
 * opposite may lie in between, noted by another host.
 */
export class EventOutbox {
  readonly #now: () => number;
  readonly #start = randomBytes(6).toString('hex');
  /** By id, in the order of their revisions. */
  readonly #entries = new Map<string, Entry>();
  readonly #idByText = new Map<string, string>();
  readonly #listeners = new Set<(event: ReportedEvent) => void>();
  #revision = 0;

  /** @param now Milliseconds since 1970. */
  constructor(now: () => number = Date.now) {
    this.#now = now;
  }

  /** Notes an event. Texts that are too long are cut. */
  note(happened: NewEvent): void {
    const at = new Date(this.#now()).toISOString();
    const fields = bounded(happened);
    if (isChange(fields)) this.#endFolding(fields);
    const earlier = this.#entries.get(this.#idByText.get(fields.text) ?? '')?.event;
    const firstAt = earlier?.firstAt ?? earlier?.at ?? at;
    const revision = ++this.#revision;
    const event =
      earlier !== undefined && Date.parse(at) - Date.parse(firstAt) < FOLD_MS
        ? { ...fields, id: earlier.id, at, firstAt, count: earlier.count + 1 }
        : { ...fields, id: `${this.#start}-${revision}`, at, count: 1 };
    this.#entries.delete(event.id);
    this.#entries.set(event.id, { event, revision });
    if (!isChange(event)) this.#idByText.set(event.text, event.id);
    if (this.#entries.size > WAITING_MAX) this.#dropOldest();
    for (const listener of this.#listeners) listener(event);
  }

  /** What goes wrong with a host or a volume after a change of it is a new event, such as a disk that fails again. */
  #endFolding({ host, volume }: NewEvent): void {
    for (const [text, id] of this.#idByText) {
      const event = this.#entries.get(id)?.event;
      const isOfHost = host !== undefined && event?.host === host;
      if (isOfHost || (volume !== undefined && event?.volume === volume))
        this.#idByText.delete(text);
    }
  }

  #dropOldest(): void {
    for (const { event } of this.#entries.values().take(1)) {
      this.#entries.delete(event.id);
      if (this.#idByText.get(event.text) === event.id) this.#idByText.delete(event.text);
    }
  }

  /** The events for one report that are new or changed after a revision (0: all), and the revision that they reach. */
  after(revision: number): { events: ReportedEvent[]; revision: number } {
    if (revision >= this.#revision) return { events: [], revision };
    const entries = this.#entries
      .values()
      .filter((entry) => entry.revision > revision)
      .take(HISTORY_LIMITS.reportedEventsMax)
      .toArray();
    return {
      events: entries.map(({ event }) => event),
      revision: entries.at(-1)?.revision ?? revision,
    };
  }

  /** Calls the listener with each event from now on, also with each repeat. */
  onEvent(listener: (event: ReportedEvent) => void): void {
    this.#listeners.add(listener);
  }
}

function isChange({ level, topic }: NewEvent): boolean {
  return level === 'info' || topic !== undefined;
}

/** One event that breaks the schema would have its whole report refused. */
function bounded({ kind, level, text, fix, host, volume, by, topic }: NewEvent): NewEvent {
  return {
    kind,
    level,
    text: printable(text),
    ...(fix !== undefined && { fix: printable(fix) }),
    ...(host !== undefined && { host: printable(host, NAME_MAX) }),
    ...(volume !== undefined && { volume: printable(volume, NAME_MAX) }),
    ...(by !== undefined && { by: printable(by, NAME_MAX) }),
    ...(topic !== undefined && { topic: printable(topic, NAME_MAX) }),
  };
}
