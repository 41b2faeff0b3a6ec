/** Limits how fast a store sends and fetches, so that backups leave space for other traffic. */

import { RateLimiter } from '@holdfast/runtime';
import type { ObjectRange, PutOptions, Store, StoredObject } from './store.ts';

/** Bytes per second; absent: no limit. */
export interface Bandwidth {
  readonly sendBytesPerSecond?: number;
  readonly fetchBytesPerSecond?: number;
}

/** What a limit takes from outside. */
export interface BandwidthSurroundings {
  readonly nowMs: () => number;
  readonly sleep: (ms: number, signal?: AbortSignal) => Promise<void>;
}

/** Returns a function that resolves when so many bytes may pass. It rejects when the signal aborts. */
function passingThrough(limiter: RateLimiter, surroundings: BandwidthSurroundings) {
  return async (bytes: number, signal?: AbortSignal): Promise<void> => {
    const waitMs = limiter.reserve(bytes, surroundings.nowMs());
    if (waitMs > 0) await surroundings.sleep(waitMs, signal);
  };
}

/** Wraps a store. Limits hold over all who share the wrapper, averaged over a pack or a window. */
export function limitBandwidth(
  store: Store,
  bandwidth: Bandwidth,
  surroundings: BandwidthSurroundings,
): Store {
  const { sendBytesPerSecond = Infinity, fetchBytesPerSecond = Infinity } = bandwidth;
  const fetching = new RateLimiter(fetchBytesPerSecond);
  const toSend = passingThrough(new RateLimiter(sendBytesPerSecond), surroundings);
  const toFetch = passingThrough(fetching, surroundings);
  const limited = async (
    read: () => Promise<Uint8Array>,
    range?: ObjectRange,
    signal?: AbortSignal,
  ) => {
    await toFetch(range?.length ?? 0, signal);
    const bytes = await read();
    // Without a range the length is known only now: who comes next waits for it.
    if (range === undefined) fetching.reserve(bytes.length, surroundings.nowMs());
    return bytes;
  };
  const { versions } = store;
  return {
    versions: versions && {
      ...versions,
      get: (version, range, signal) =>
        limited(() => versions.get(version, range, signal), range, signal),
    },
    get keepsVersions() {
      return store.keepsVersions === true;
    },
    put: async (key: string, bytes: Uint8Array, options?: PutOptions) => {
      await toSend(bytes.length, options?.signal);
      return store.put(key, bytes, options);
    },
    get: (key: string, range?: ObjectRange, signal?: AbortSignal) =>
      limited(() => store.get(key, range, signal), range, signal),
    size: (key: string, signal?: AbortSignal) => store.size(key, signal),
    list: (folder: string, signal?: AbortSignal): AsyncIterable<StoredObject> =>
      store.list(folder, signal),
    delete: (key: string, signal?: AbortSignal) => store.delete(key, signal),
  };
}

/** Parts of a second in which a limited stream goes on: what is sent at once is no more than one holds. */
const PARTS_OF_SECOND = 10;

/** A stream that goes on no faster. `bytesPerSecond`: 1 or more. Rejects when the signal aborts. */
export async function* limitStream(
  bytes: AsyncIterable<Uint8Array>,
  bytesPerSecond: number,
  surroundings: BandwidthSurroundings,
  signal?: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const toSend = passingThrough(new RateLimiter(bytesPerSecond), surroundings);
  const most = Math.max(1, Math.floor(bytesPerSecond / PARTS_OF_SECOND));
  for await (const chunk of bytes)
    for (let at = 0; at < chunk.length; at += most) {
      const part = chunk.subarray(at, at + most);
      await toSend(part.length, signal);
      yield part;
    }
}
