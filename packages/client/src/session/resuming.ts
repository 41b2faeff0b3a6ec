/** What a mount does for its sessions by itself, since no program may come to use them. */
import { HoldfastError } from '@holdfast/protocol';
import type { ShardLeaders } from './send-command.ts';
import type { ShardSession } from './shard-session.ts';

/** Milliseconds between two tries. */
const AGAIN_MS = 1_000;

/** Tries until it works or `isClosed`. Its pauses keep no process alive. Throws only what is no HoldfastError. */
export async function keepTrying(
  attempt: () => Promise<unknown>,
  isClosed: () => boolean,
): Promise<void> {
  while (!isClosed()) {
    try {
      await attempt();
      return;
    } catch (error) {
      if (!(error instanceof HoldfastError)) throw error;
    }
    await new Promise((resolve) => setTimeout(resolve, AGAIN_MS).unref());
  }
}

/** Whether a shard has this session, or has ended it or one before it. Begins none. Throws outages. */
export async function wasBegun(
  cluster: ShardLeaders,
  { shard, id, from }: ShardSession,
): Promise<boolean> {
  if (from > 0) return true;
  try {
    await cluster.callLeader(shard, 'meta.keepalive', { shard, session: id, hasSuccessor: true });
    return true;
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'SESSION_EXPIRED') throw error;
    return error.detail['hasEnded'] === true;
  }
}
