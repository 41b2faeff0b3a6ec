/**
 * Returns subtree delegations together if they are recalled at about the same time, as for a
 * snapshot.
 */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import type { LastChanges } from './last-changes.ts';
import type { WriteDelegation } from './write-delegation.ts';

interface DirectoryReturnsOptions {
  readonly delegation: Pick<WriteDelegation, 'isInUse' | 'returnDelegation'>;
  readonly lastChanges: Pick<LastChanges, 'addSteady'>;
  /** Runs `act` once all changes are sent, and blocks new changes meanwhile. */
  readonly afterSending: (act: () => Promise<void>) => Promise<void>;
}

interface Group {
  readonly directories: Set<InodeNumber>;
  done?: Promise<void>;
}

/** Groups returns. One by one, each would stall the volume's programs for a batch and a commit. */
export class DirectoryReturns {
  readonly #options: DirectoryReturnsOptions;
  /** The group that more directories may still join. */
  #open: Group | undefined;

  constructor(options: DirectoryReturnsOptions) {
    this.#options = options;
  }

  /** Resolves when the delegations have been returned. Throws outages. */
  add(...directories: readonly InodeNumber[]): Promise<void> {
    // Late recalls name directories that were already returned, so a group could outgrow a command.
    if (
      this.#open === undefined ||
      this.#open.directories.size + directories.length > LIMITS.delegatedDirectoriesMax
    )
      this.#open = { directories: new Set() };
    const group = this.#open;
    for (const directory of directories) group.directories.add(directory);
    group.done ??= this.#options
      .afterSending(() => this.#returnDelegation(group))
      .finally(() => this.#close(group));
    return group.done;
  }

  async #returnDelegation(group: Group): Promise<void> {
    const { delegation, lastChanges } = this.#options;
    this.#close(group);
    const directories = [...group.directories];
    const inUse = directories.filter((directory) => delegation.isInUse(directory));
    await delegation.returnDelegation(directories);
    // Their tasks go on, so request them all again at once. Skip a single one, because another host
    // may have taken over its work.
    if (inUse.length > 1) lastChanges.addSteady(inUse);
  }

  #close(group: Group): void {
    if (this.#open === group) this.#open = undefined;
  }
}
