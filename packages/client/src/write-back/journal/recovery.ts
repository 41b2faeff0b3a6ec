/** Goes on with what an earlier mount daemon has noted, or gives its sessions up when that is incomplete or damaged. */
import type { Session } from '../../session/session.ts';
import type { DirtyChunks } from '../data/dirty-chunks.ts';
import type { ChangeLog } from './change-log.ts';

/**
 * Answers what was found damaged, if anything. Then all unsent changes are lost, as when the host is cut off: open files
 * become void, and the shards take what was synced from the intent logs.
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

/** Tells the session which shard each is for. Its journal does not say, and a batch waits for as long as its shard is away. */
function inheritBatches(session: Pick<Session, 'requests' | 'sequenceOf'>, log: ChangeLog): void {
  const numbered = new Set(session.requests());
  for (const { shard, volume } of log.volumes) {
    for (const request of [log.sendingRequest(volume), log.intendedRequest(volume)])
      if (request !== undefined && numbered.has(request)) session.sequenceOf(request, shard);
  }
}
