import { HoldfastError, type Operation, type OperationName } from '@holdfast/protocol';

/** Bytes of a command with mapped stores up to which it may use the reserve, and of all such commands together. */
const STORE_BYTES_MAX = 64 * 1024;
const STORES_BYTES_MAX = 1024 * 1024;

const TAKES_ROOM: ReadonlySet<OperationName> = new Set<OperationName>([
  'init-volume',
  'clone-volume',
  'create',
  'link',
  'write-extents',
  'fallocate',
  'set-xattr',
]);

/**
 * Whether an operation fills disks. On a full one it is refused early, so that files can still be removed. Not so a batch:
 * programs were told that it is done, and removals would wait behind it. Mounts stop making batches long before a disk is full.
 */
export function takesSpace(operation: Operation): boolean {
  return TAKES_ROOM.has(operation.op);
}

/**
 * Lets the last small stores through mappings use the reserve of a full disk. They may complete a write that was just taken:
 * SQLite syncs its log, then stores the commit to a mapped index, and would not hear that this was refused.
 */
export class StoreAllowance {
  /** Since there last was room. */
  #usedBytes = 0;

  /** Proposes a command of so many bytes. `propose` is told whether a full disk is to refuse it. */
  async run<T>(
    operation: Operation,
    bytes: number,
    propose: (takesSpace: boolean) => Promise<T>,
  ): Promise<T> {
    if (!takesSpace(operation)) return propose(false);
    try {
      const result = await propose(true);
      this.#usedBytes = 0;
      return result;
    } catch (error) {
      const isStore = operation.op === 'write-extents' && operation.keepSize === true;
      const fits = bytes <= Math.min(STORE_BYTES_MAX, STORES_BYTES_MAX - this.#usedBytes);
      if (!isStore || !fits || !mayBeForRoom(error)) throw error;
      this.#usedBytes += bytes;
      return propose(false);
    }
  }
}

/** A full peer says OVERLOADED while the shard is leaving it. After either code, the command is not in the log. */
function mayBeForRoom(error: unknown): boolean {
  return error instanceof HoldfastError && (error.code === 'ENOSPC' || error.code === 'OVERLOADED');
}
