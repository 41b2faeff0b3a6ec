/**
 * Returns subtree delegations together if they are recalled at about the same time, as for a
 * snapshot.
 */
import { type InodeNumber, LIMITS } from '@holdfast/protocol';
import type { Delegation } from '../delegation/delegation.ts';

interface DirectoryReturnsOptions {
  readonly delegation: Pick<Delegation, 'returnDirectories'>;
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

  /** Resolves when the delegation has been returned. Throws outages. */
  add(directory: InodeNumber): Promise<void> {
    // Late recalls name directories that were already returned, so a group could outgrow a command.
    if (this.#open === undefined || this.#open.directories.size >= LIMITS.delegatedDirectoriesMax)
      this.#open = { directories: new Set() };
    const group = this.#open;
    group.directories.add(directory);
    group.done ??= this.#options
      .afterSending(() => {
        this.#close(group);
        return this.#options.delegation.returnDirectories([...group.directories]);
      })
      .finally(() => this.#close(group));
    return group.done;
  }

  #close(group: Group): void {
    if (this.#open === group) this.#open = undefined;
  }
}
