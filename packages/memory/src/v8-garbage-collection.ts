/** Has V8 free the memory of sent bodies early, and go through its whole heap seldom. */

import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { measureMemory, runInNewContext } from 'node:vm';
import { budgeted } from './budget.ts';

/** Bytes of bodies after which what died young is collected: half of what makes V8 collect all. */
const BYTES_BETWEEN = 8 * 2 ** 20;
/** Bytes that caches may have dropped before their memory is freed. */
const DROPPED_BYTES_MAX = Math.min(budgeted(64 * 2 ** 20), 128 * 2 ** 20);
/** Bytes of old garbage that may gather between two collections of the whole heap. */
const GARBAGE_BYTES = Math.min(budgeted(48 * 2 ** 20), 96 * 2 ** 20);
/** The same in a command that moves a whole volume. With the usual amount, an import spent a quarter of its time on these. */
const COMMAND_GARBAGE_BYTES = 4 * GARBAGE_BYTES;
/** The same in percent of what is in use. The upper bound is V8's own. */
const GARBAGE_PERCENT_MIN = 25;
const GARBAGE_PERCENT_MAX = 300;

let bytes = 0;
let droppedBytes = 0;
let garbageBytes = GARBAGE_BYTES;
const counted = new WeakSet<ArrayBufferLike>();
let collect: (() => void) | undefined;

/**
 * Counts the memory of a body that came or went, and has V8 collect young objects once in a while. A body's
 * bytes lie outside V8's heap: they never make it collect young objects, which takes a millisecond, but
 * after 32 MiB of them it marks the whole heap, which took two thirds of a peer's processor time.
 */
export function bodyPassed(body: Uint8Array): void {
  // The same bytes go to several peers, and memory that is used again is no garbage.
  if (counted.has(body.buffer)) return;
  counted.add(body.buffer);
  bytes += body.length;
  if (bytes < BYTES_BETWEEN) return;
  bytes = 0;
  if (collect === undefined) {
    // Bodies that live longer count as the heap's own objects do. Else V8 marks the whole heap each time that some
    // dozen megabytes of them have come: a third of a mount's processor time for a large file.
    // Not at the start: with another flag V8 refuses the compile cache, and all modules after this one are compiled again.
    setFlagsFromString('--external-memory-accounted-in-global-limit');
    collect = collector();
    leaveSpaceForGarbage();
  }
  setImmediate(collect);
}

/**
 * Counts bytes that a cache has dropped, and has V8 go through its whole heap for them, in steps. By itself it waits until
 * the garbage is larger than the cache.
 */
export function cachedBytesDropped(count: number): void {
  droppedBytes += count;
  if (droppedBytes < DROPPED_BYTES_MAX) return;
  droppedBytes = 0;
  // The only call of Node.js that starts a collection without stopping the process for it.
  measureMemory({ execution: 'eager' }).catch(() => {});
}

/** Lets more garbage gather, in a process that ends with its work. */
export function collectSeldom(): void {
  garbageBytes = COMMAND_GARBAGE_BYTES;
}

/** By how many percent a process may grow, from so many bytes in use, until V8 goes through its whole heap. */
export function garbagePercent(usedBytes: number): number {
  const percent = Math.round((100 * garbageBytes) / usedBytes);
  return Math.min(GARBAGE_PERCENT_MAX, Math.max(GARBAGE_PERCENT_MIN, percent));
}

/**
 * By itself V8 leaves space for as little as 8 MiB. Under small synced writes it then marked the whole heap more than once a
 * second, for a sixth of their processor time.
 */
function leaveSpaceForGarbage(): void {
  const adjust = (): void => {
    const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
    setFlagsFromString(`--heap-growing-percent=${garbagePercent(heap + external)}`);
  };
  adjust();
  new PerformanceObserver((list) => {
    if (list.getEntries().some(isOfWholeHeap)) adjust();
  }).observe({ entryTypes: ['gc'] });
}

/** Node.js's types do not have the `detail` of a collection. */
function isOfWholeHeap(collection: PerformanceEntry): boolean {
  const { detail } = collection as { readonly detail?: { readonly kind: number } };
  return detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}

/** V8's own function, which it shows only to contexts that are made while the flag is set. */
function collector(): () => void {
  setFlagsFromString('--expose-gc');
  const gc: unknown = runInNewContext('gc');
  setFlagsFromString('--no-expose-gc');
  if (typeof gc !== 'function') return () => {};
  return () => {
    Reflect.apply(gc, undefined, [{ type: 'minor' }]);
  };
}
