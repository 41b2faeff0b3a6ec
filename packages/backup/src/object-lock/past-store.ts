/** Reads a repository as it was at a time, from the versions that its store has kept. */
import type { ObjectVersion, Store, Versions } from '@holdfast/object-store';
import { HoldfastError } from '@holdfast/protocol';
import { historiesOf, type ObjectHistory, versionAt } from './history.ts';
import { versionsOf } from './note.ts';
import { isLasting, isTransient, KEY_PREFIXES } from './terms.ts';

/** The history of each of the repository's objects, and of no other. */
export async function listHistories(
  versions: Versions,
  signal?: AbortSignal,
  prefixes: readonly string[] = KEY_PREFIXES,
): Promise<Map<string, ObjectHistory>> {
  const all: ObjectVersion[] = [];
  for (const prefix of prefixes)
    for await (const one of versions.list(prefix, signal))
      if (isLasting(one.key) || isTransient(one.key)) all.push(one);
  return historiesOf(all);
}

/**
 * The lasting objects at a time, in milliseconds since the epoch. It refuses to write, with FORBIDDEN.
 * Markers cannot be locked, so objects that were deleted before that time may show again. Throws ENOTSUP.
 */
export async function pastStore(store: Store, atMs: number, signal?: AbortSignal): Promise<Store> {
  const versions = versionsOf(store);
  const objects = new Map<string, ObjectVersion>();
  for (const [key, history] of await listHistories(versions, signal)) {
    const version = versionAt(history, atMs);
    if (version !== undefined && isLasting(key)) objects.set(key, version);
  }
  const refuse = (): Promise<never> =>
    Promise.reject(new HoldfastError('FORBIDDEN', 'the past of a repository can only be read'));
  return {
    isPast: true,
    get: async (key, range, late) => {
      const version = objects.get(key);
      if (version !== undefined) return versions.get(version, range, late);
      throw new HoldfastError('NOT_FOUND', `there was no ${key} at that time`, { detail: { key } });
    },
    size: async (key) => objects.get(key)?.bytes,
    async *list(folder) {
      for (const { key, bytes } of objects.values())
        if (key.startsWith(folder)) yield { key, bytes };
    },
    put: refuse,
    delete: refuse,
  };
}

/** When a repository was made, and when it was first deleted or overwritten, in milliseconds since the epoch. Throws ENOTSUP. */
export async function lifeOf(
  store: Store,
  signal?: AbortSignal,
): Promise<{ readonly madeAtMs?: number; readonly endedAtMs?: number }> {
  const config = (await listHistories(versionsOf(store), signal, ['config'])).get('config') ?? [];
  const made = config.findLast(({ isMarker }) => !isMarker);
  const ended = made && config[config.indexOf(made) - 1];
  return { ...(made && { madeAtMs: made.atMs }), ...(ended && { endedAtMs: ended.atMs }) };
}
