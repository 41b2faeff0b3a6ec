/** Gives held directories back together when they are wanted at about the same time, as for a snapshot. */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import type { LastChanges } from './last-changes.ts';
import type { WriteDelegation } from './write-delegation.ts';

interface DirectoryReturnsOptions {
  readonly hold: Pick<WriteDelegation, 'isInUse' | 'giveBack'>;
  readonly lastChanges: Pick<LastChanges, 'addSteady'>;
  /** Runs something when all changes have been sent, and lets no new ones begin meanwhile. */
  readonly afterSending: (act: () => Promise<void>) => Promise<void>;
}

interface Group {
  readonly directories: Set<InodeNumber>;
  done?: Promise<void>;
}

/** One by one, each would stop all programs of the volume for a batch and a commit. */
export class DirectoryReturns {
  readonly #options: DirectoryReturnsOptions;
  /** The group that more directories may still join. */
  #open: Group | undefined;

  constructor(options: DirectoryReturnsOptions) {
    this.#options = options;
  }

  /** Resolves when the directories have been given back. Throws outages. */
  add(...directories: readonly InodeNumber[]): Promise<void> {
    // Late recalls name directories that are not held any more, so a group could outgrow one command.
    if (
      this.#open === undefined ||
      this.#open.directories.size + directories.length > LIMITS.heldDirectoriesMax
    )
      this.#open = { directories: new Set() };
    const group = this.#open;
    for (const directory of directories) group.directories.add(directory);
    group.done ??= this.#options
      .afterSending(() => this.#giveBack(group))
      .finally(() => this.#close(group));
    return group.done;
  }

  async #giveBack(group: Group): Promise<void> {
    const { hold, lastChanges } = this.#options;
    this.#close(group);
    const directories = [...group.directories];
    const inUse = directories.filter((directory) => hold.isInUse(directory));
    await hold.giveBack(directories);
    // Their tasks go on, so all are asked for again at once. Not a single one: another host may have taken over its work.
    if (inUse.length > 1) lastChanges.addSteady(inUse);
  }

  #close(group: Group): void {
    if (this.#open === group) this.#open = undefined;
  }
}
