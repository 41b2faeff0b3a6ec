import { HoldfastError, type Operation, type OperationName } from '@holdfast/protocol';

/** Bytes of mmap writes that may use the reserve: for one command, and for all together. */
const STORE_BYTES_MAX = 64 * 1024;
const STORES_BYTES_MAX = 1024 * 1024;

const TAKES_SPACE: ReadonlySet<OperationName> = new Set<OperationName>([
  'init-volume',
  'clone-volume',
  'create',
  'link',
  'write-extents',
  'fallocate',
  'set-xattr',
]);

/**
 * Whether an operation uses disk space. On a full disk such operations are refused early, so that
 * files can still be removed. Batches are exempt: programs have already seen them succeed, and
 * removals would queue behind them. Mounts stop making batches long before a disk is full.
 */
export function takesSpace(operation: Operation): boolean {
  // A hole is how a block volume gives space back.
  if (operation.op === 'fallocate' && operation.mode === 'punch') return false;
  return TAKES_SPACE.has(operation.op);
}

/**
 * Lets a few small mmap writes use the reserve of a full disk, because they may complete a write
 * that was just accepted. SQLite syncs its log and then records the commit in a mapped index, where
 * it would not notice a refusal.
 */
export class StoreAllowance {
  /** Bytes of the reserve that were used since there last was free space. */
  #usedBytes = 0;

  /** Proposes a command of `bytes` bytes. `propose` gets whether a full disk should refuse it. */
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
      if (!isStore || !fits || !mayBeFullDisk(error)) throw error;
      this.#usedBytes += bytes;
      return propose(false);
    }
  }
}

/**
 * Whether the error may mean a full disk: a full peer replies OVERLOADED while the shard moves away
 * from it. After either code, the command is not in the log.
 */
function mayBeFullDisk(error: unknown): boolean {
  return error instanceof HoldfastError && (error.code === 'ENOSPC' || error.code === 'OVERLOADED');
}
