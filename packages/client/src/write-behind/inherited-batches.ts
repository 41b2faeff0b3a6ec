/** Takes over the numbers that an earlier mount daemon has given to its batches. */
import type { Session } from '../session/session.ts';
import type { ChangeLog } from './change-log.ts';

/** Tells the session which shard each is for. Its journal does not say, and a batch waits for as long as its shard is away. */
export function inheritBatches(
  session: Pick<Session, 'requests' | 'sequenceOf'>,
  log: ChangeLog,
): void {
  const numbered = new Set(session.requests);
  for (const { shard, volume } of log.volumes) {
    for (const request of [log.sendingRequest(volume), log.intendedRequest(volume)])
      if (request !== undefined && numbered.has(request)) session.sequenceOf(request, shard);
  }
}
