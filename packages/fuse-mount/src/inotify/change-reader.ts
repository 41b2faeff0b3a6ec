/** Reads what other hosts have done to a volume, and makes it pending for the watches that it concerns. */
import {
  type Attributes,
  type ChangePoint,
  codeOf,
  type InodeNumber,
  type VolumeNumber,
  WATCH_ITEMS_MAX,
  type WatchAnswers,
} from '@holdfast/protocol';
import type { ChangeSource } from './change-source.ts';
import { compareWithTime, compareWithTold, type Relisted } from './missed-changes.ts';
import type { OpenWriters } from './open-writers.ts';
import type { Watch, WatchedFiles } from './watched-files.ts';

/** Directories that are listed at a time. */
const LISTINGS_MAX = 16;

/** Milliseconds by which the times of a change may precede its commit: it waits for write-back, and clocks differ. */
const EARLIER_MS = 5_000;

/** Milliseconds of a clock that all processes of the host share, and that never goes back. */
export function hostMs(): number {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** Changes that the shard has forgotten before a watch got them. */
interface Missed {
  readonly sinceMs: number;
  readonly wasNew: boolean;
  readonly isRollback: boolean;
}

/** Owns the place of one volume in its shard's changes. Its methods throw as a ChangeSource does, and may then be called again. */
export class ChangeReader {
  readonly #volume: VolumeNumber;
  readonly #source: ChangeSource;
  readonly #files: WatchedFiles;
  readonly #writers: OpenWriters;
  #position: number | undefined;
  /** All changes before this {@link hostMs} have been read. */
  #readAtMs = 0;
  /** Watches for which changes are lost, and since when. */
  readonly #missed = new Map<Watch, Missed>();

  constructor(
    volume: VolumeNumber,
    source: ChangeSource,
    files: WatchedFiles,
    writers: OpenWriters,
  ) {
    this.#volume = volume;
    this.#source = source;
    this.#files = files;
    this.#writers = writers;
  }

  get readAtMs(): number {
    return this.#readAtMs;
  }

  /** Lists new watches, and reads on to the present. Resolves to whether another host has changed anything. */
  async read(added: readonly Watch[]): Promise<boolean> {
    await this.#relist(
      added.filter(({ attributes, entries }) => attributes === undefined && entries === undefined),
      (watch, listed) => this.#begin(watch, listed),
    );
    this.#files.includeEarly();
    const hasChanged = await this.#readChanges(added);
    for (const watch of added) watch.isNew = false;
    await this.#relist([...this.#missed.keys()], (watch, listed) => this.#compare(watch, listed));
    for (const ino of this.#writers.takeClosed(this.#position ?? 0))
      this.#files.pendingEvent({ ino, kind: 'file' }, 'close');
    return hasChanged;
  }

  /** Resolves after some seconds at most, to whether there is something to read. */
  async waitForChange(): Promise<boolean> {
    const [after = 0, askedAtMs] = [this.#position, hostMs()];
    const answer = await this.#source.ask(this.#volume, { view: 'changes', after, waits: true });
    if (answer.changes.length > 0 || answer.forgotten.position > after) return true;
    if (this.#position === after) [this.#position, this.#readAtMs] = [answer.position, askedAtMs];
    return false;
  }

  async #readChanges(added: readonly Watch[]): Promise<boolean> {
    const known = this.#position;
    const sinceMs = added.reduce((first, watch) => Math.min(first, watch.sinceMs), Infinity);
    // The query may be under way for a while. What is too old for a watch is left out below.
    const withinMs = added.length > 0 && { withinMs: Math.ceil(hostMs() - sinceMs + EARLIER_MS) };
    let from = { ...(known !== undefined && { after: known }), ...withinMs };
    let hasChanged = false;
    for (;;) {
      const askedAtMs = hostMs();
      const answer = await this.#source.ask(this.#volume, { view: 'changes', ...from });
      const nowMs = hostMs();
      const isNews = ({ position, ageMs }: ChangePoint, watch: Watch): boolean =>
        nowMs - ageMs >= watch.sinceMs && (watch.isNew || position > (known ?? 0));
      for (const one of answer.changes) {
        const { change } = one;
        const isWrite =
          change.what === 'write' || (change.what === 'create' && change.kind === 'file');
        const isHeard = this.#files.changed(change, (watch) => isNews(one, watch));
        if (isHeard && isWrite) this.#writers.wrote(one.session, change.ino, one.position);
        else if (isWrite && this.#isNewlyWatched(change.ino))
          this.#writers.wroteEarlier(one.session, change.ino, one.position);
      }
      const isLost = answer.forgotten.position > (from.after ?? -1) || 'withinMs' in from;
      if (isLost) this.#noteMissed(answer.forgotten, isNews);
      hasChanged ||= answer.changes.length > 0 || this.#missed.size > 0;
      from = { after: answer.position };
      if (!answer.end) continue;
      [this.#position, this.#readAtMs] = [answer.position, askedAtMs];
      return hasChanged;
    }
  }

  #isNewlyWatched(ino: InodeNumber): boolean {
    const parents = this.#files.entriesOf(ino).map(({ parent }) => parent);
    return [ino, ...parents].some((one) => this.#files.watches.get(one)?.isNew === true);
  }

  #noteMissed(
    forgotten: WatchAnswers['changes']['forgotten'],
    isNews: (point: ChangePoint, watch: Watch) => boolean,
  ): void {
    const isRollback = forgotten.isRollback === true;
    for (const watch of this.#files.watches.values().filter((one) => isNews(forgotten, one))) {
      const sinceMs = watch.isNew ? watch.sinceMs : this.#readAtMs - EARLIER_MS;
      this.#missed.getOrInsert(watch, { sinceMs, wasNew: watch.isNew, isRollback });
    }
  }

  #begin(watch: Watch, { attributes, entries }: Relisted): void {
    watch.attributes = attributes;
    if (attributes !== undefined && attributes.kind !== 'directory') return;
    watch.entries = new Map();
    for (const [name, inode] of entries) this.#files.told({ parent: watch.ino, name }, inode);
    for (const [name, inode] of watch.changedWhileListed ?? [])
      this.#files.told({ parent: watch.ino, name }, inode);
    watch.changedWhileListed = undefined;
  }

  #compare(watch: Watch, listed: Relisted): void {
    const { sinceMs, wasNew, isRollback } = this.#missed.get(watch) as Missed;
    const sinceUs = (Date.now() - (hostMs() - sinceMs)) * 1000;
    if (!wasNew) compareWithTold(this.#files, watch, listed, sinceUs);
    else compareWithTime(this.#files, watch, listed, isRollback ? -Infinity : sinceUs);
    this.#missed.delete(watch);
  }

  async #relist(
    watches: readonly Watch[],
    take: (watch: Watch, listed: Relisted) => void,
  ): Promise<void> {
    for (let first = 0; first < watches.length; first += WATCH_ITEMS_MAX) {
      const page = watches.slice(first, first + WATCH_ITEMS_MAX);
      const inos = page.map(({ ino }) => ino);
      const found = await this.#source.ask(this.#volume, { view: 'peek', names: [], inos });
      const queue = page.entries();
      const work = async (): Promise<void> => {
        for (const [index, watch] of queue) {
          const attributes = found.inos[index] ?? undefined;
          const entries =
            attributes?.kind === 'directory' ? await this.#list(watch.ino) : NO_ENTRIES;
          if (this.#files.watches.get(watch.ino) === watch) take(watch, { attributes, entries });
          else this.#missed.delete(watch);
        }
      };
      const ends = await Promise.allSettled(Array.from({ length: LISTINGS_MAX }, work));
      for (const end of ends) if (end.status === 'rejected') throw end.reason;
    }
  }

  async #list(directory: InodeNumber): Promise<Map<string, Attributes>> {
    const all = new Map<string, Attributes>();
    try {
      for (let after = 0, end = false; !end;) {
        const page = await this.#source.ask(this.#volume, {
          view: 'peek-directory',
          directory,
          after,
        });
        for (const { name, attributes } of page.entries) all.set(name, attributes);
        [after, end] = [page.entries.at(-1)?.cookie ?? after, page.end];
      }
      return all;
    } catch (error) {
      // It was removed meanwhile.
      if (codeOf(error) === 'ESTALE') return new Map();
      throw error;
    }
  }
}

const NO_ENTRIES: ReadonlyMap<string, Attributes> = new Map();
