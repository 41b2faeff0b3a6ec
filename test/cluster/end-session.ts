/** Ends the session of a client that runs in the test's process. */
import { ROOT_VOLUME, type ShardId } from '@holdfast/protocol';
import type { Session } from '../../packages/client/src/session/session.ts';

/** Ends the session with a shard, as a long silence does, and begins the next one. */
export async function endSession(session: Session, shard: ShardId): Promise<void> {
  const address = { shard, volume: ROOT_VOLUME };
  await session.execute(address, { op: 'close-session' }, session.internalContext());
  const ended = session.idWith(shard);
  session.giveUp((other, id) => other === shard && id === ended);
  await session.resume(shard);
}
