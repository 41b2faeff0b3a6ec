/**
 * Removes packs, and says so first in `doomed/<id>`, a folder that restic ignores. No store can tie a deletion to a lock, so a
 * process that was suspended may still delete a pack long after it has lost its lock. No backup may have adopted that pack.
 */
import { codeOf } from '@holdfast/protocol';
import type { StorageId } from '../format/ids.ts';
import { packKey } from './load-index.ts';
import type { RepositoryLock } from './locks.ts';
import type { Repository } from './repository.ts';

/** Removes packs that no index lists, each only if the lock was still there a moment before. */
export async function removePacks(
  repository: Repository,
  packs: readonly StorageId[],
  { lock, signal }: { readonly lock: RepositoryLock; readonly signal: AbortSignal },
): Promise<void> {
  if (packs.length === 0) return;
  const { store } = repository;
  await lock.confirm();
  const list = await repository.save('doomed', packs, signal);
  for (const id of packs) {
    await lock.confirm();
    await store.delete(packKey(id), signal);
  }
  await store.delete(`doomed/${list}`, signal);
}

/** The stored packs without those that somebody has set out to remove. It deletes the lists that have served their purpose. */
export async function withoutDoomed(
  repository: Repository,
  stored: ReadonlyMap<StorageId, number>,
  signal?: AbortSignal,
): Promise<Map<StorageId, number>> {
  const rest = new Map(stored);
  for (const id of await repository.ids('doomed', signal)) {
    const packs = await repository.load('doomed', id, signal).catch((error: unknown) => {
      if (codeOf(error) !== 'NOT_FOUND' && codeOf(error) !== 'CORRUPT') throw error;
    });
    const left = Array.isArray(packs) ? (packs as StorageId[]).filter((p) => stored.has(p)) : [];
    for (const pack of left) rest.delete(pack);
    // A list that stays does no harm, and some stores allow no deletion.
    if (left.length === 0) await repository.store.delete(`doomed/${id}`, signal).catch(() => {});
  }
  return rest;
}
