/** Gives memory back to the kernel when this process has come to rest. */
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { measureMemory, runInNewContext } from 'node:vm';
import { limitArenas, trimMalloc } from '@holdfast/linux/malloc';

/** Milliseconds between two looks. */
const LOOK_MS = 5_000;
/** Looks in a row at which the process must have been idle. */
const IDLE_LOOKS = 3;
/** The part of one processor that heartbeats and health checks stay below. */
const IDLE_PART = 0.1;
/** Growth since the last time that is worth emptying the caches. */
const GROWTH_BYTES = 16 * 2 ** 20;
const SHRUNK_HEAP_BYTES_MAX = 96 * 2 ** 20;
const FREEING_MS = 500;

const caches = new Set<() => unknown>();

/** Has `empty` called, and awaited, whenever this process gives memory back. Returns the function that ends this. */
export function emptyWhenIdle(empty: () => unknown): () => void {
  caches.add(empty);
  return () => void caches.delete(empty);
}

/** Decides when a process has come to rest after it has grown. */
export class IdleWatch {
  #idleLooks = 0;
  #leastBytes = 0;

  /** Takes the part of a processor used since the last look, and the resident bytes. Returns whether to give memory back now. */
  looked(processorPart: number, residentBytes: number): boolean {
    this.#idleLooks = processorPart < IDLE_PART ? this.#idleLooks + 1 : 0;
    this.#leastBytes = Math.min(this.#leastBytes, residentBytes);
    return this.#idleLooks >= IDLE_LOOKS && residentBytes > this.#leastBytes + GROWTH_BYTES;
  }

  /** Records what was left afterwards. */
  gaveBack(residentBytes: number): void {
    this.#idleLooks = 0;
    this.#leastBytes = residentBytes;
  }
}

/** Empties the caches, collects the garbage, and returns what is free to the kernel. */
export function giveMemoryBack(): Promise<void> {
  return trimMalloc(async () => {
    for (const empty of caches) await empty();
    await collectGarbage();
  });
}

/** Call once in a process that runs for long. It does not keep the process from ending. */
export function giveMemoryBackWhenIdle(): void {
  // With an arena for each thread, memory that one has freed is of no use to the others.
  limitArenas(2);
  const watch = new IdleWatch();
  let before = process.cpuUsage();
  const look = async (): Promise<void> => {
    const { user, system } = process.cpuUsage(before);
    if (watch.looked((user + system) / 1000 / LOOK_MS, process.memoryUsage.rss())) {
      await giveMemoryBack();
      watch.gaveBack(process.memoryUsage.rss());
    }
    before = process.cpuUsage();
    timer.refresh();
  };
  const timer = setTimeout(() => void look(), LOOK_MS).unref();
}

/**
 * Most is collected in steps. Only V8's last resort also shrinks the heap, but it stops the process for some 4 ms for each MiB in
 * use, so a large heap goes without: no heartbeat may be late.
 */
async function collectGarbage(): Promise<void> {
  await measureMemory({ execution: 'eager' }).catch(() => {});
  if (getHeapStatistics().used_heap_size > SHRUNK_HEAP_BYTES_MAX) return;
  // V8 shows its function only to contexts that are made while the flag is set.
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as (options: object) => void;
  setFlagsFromString('--no-expose-gc');
  gc({ type: 'major', execution: 'sync', flavor: 'last-resort' });
  // Another thread frees the buffers.
  await sleep(FREEING_MS, undefined, { ref: false });
}
