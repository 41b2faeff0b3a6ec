/** Finds out whether the mount was without a daemon for so long that its delegations may have been revoked. */
import { existsSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LIMITS, type NodeReference } from '@holdfast/protocol';
import { type Rounds, Workers } from '@holdfast/runtime';
import type { MappedPages } from './mapped-pages.ts';
import { ALIVE_FILE } from './page-journal.ts';

/** Milliseconds between two heartbeats. */
const ALIVE_EVERY_MS = 1_000;
/** Milliseconds of absence that cost no delegation. The other half of the lease is for this daemon's first heartbeat. */
const ABSENT_MS_MAX = LIMITS.sessionLeaseMs / 2;

/** What {@link LapsedPages} works with. */
export interface LapsedPagesOptions {
  /** The directory of the PageJournal. Without one there is no earlier daemon, and no next one. */
  readonly directory: string | undefined;
  readonly mappedPages: Pick<MappedPages, 'lapsed'>;
}

/** A living daemon keeps the time of an empty file new. Its successor distrusts the delegated pages if that time is old. */
export class LapsedPages {
  readonly #options: LapsedPagesOptions;
  #signs: Rounds | undefined;

  constructor(options: LapsedPagesOptions) {
    this.#options = options;
  }

  /** Judges the files that an earlier daemon has left open for writing, and begins to write heartbeats. */
  start(inherited: readonly NodeReference[]): void {
    const { directory, mappedPages } = this.#options;
    if (directory === undefined) return;
    const path = join(directory, ALIVE_FILE);
    const aliveAtMs = statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    // A clock that was set back hides how long it was.
    const wasLong = Math.abs(Date.now() - aliveAtMs) > ABSENT_MS_MAX;
    const areAnyLeft = mappedPages.lapsed(wasLong ? inherited : []);
    const giveSign = (): void => {
      // Until those pages are dropped, the next daemon must find the absence too.
      if (!areAnyLeft()) touch(path);
    };
    giveSign();
    this.#signs = new Workers().add('alive-file', ALIVE_EVERY_MS, async () => {
      giveSign();
      return ALIVE_EVERY_MS;
    });
    this.#signs.start(ALIVE_EVERY_MS);
  }

  close(): void {
    void this.#signs?.stop(); // its rounds wait for nothing
  }
}

function touch(path: string): void {
  try {
    if (!existsSync(path)) writeFileSync(path, '', { mode: 0o600 });
    utimesSync(path, new Date(), new Date());
  } catch {
    // An older sign errs on the safe side.
  }
}
