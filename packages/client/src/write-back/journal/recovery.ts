/**
 * Resumes an earlier mount daemon's journal, or abandons its sessions if that is incomplete or
 * damaged.
 */
import type { Session } from '../../session/session.ts';
import type { DirtyChunks } from '../data/dirty-chunks.ts';
import type { ChangeLog } from './change-log.ts';

/**
 * Returns the place of the damage, if any. All unsent changes are then lost, as when the host is
 * cut off: open files become stale, and the shards replay the synced changes from the intent logs.
 */
export function recoverChanges(
  session: Pick<Session, 'ids' | 'giveUp' | 'requests' | 'sequenceOf'>,
  log: ChangeLog,
  contents: Pick<DirtyChunks, 'damage'> | undefined,
): string | undefined {
  const damage = log.damage ?? contents?.damage;
  if (damage !== undefined) log.abandonAll(session.ids);
  session.giveUp((shard, id) => log.isAbandoned(shard, id));
  inheritBatches(session, log);
  return damage;
}

/**
 * Gives the session the shard of each inherited batch. The request journal lacks it, and a batch
 * stays in flight for as long as its shard is down.
 */
function inheritBatches(session: Pick<Session, 'requests' | 'sequenceOf'>, log: ChangeLog): void {
  const numbered = new Set(session.requests());
  for (const { shard, volume } of log.volumes) {
    for (const request of [log.sendingRequest(volume), log.intendedRequest(volume)])
      if (request !== undefined && numbered.has(request)) session.sequenceOf(request, shard);
  }
}
