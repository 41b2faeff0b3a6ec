/** Finds out whether a restarted mount daemon has a session to resume. */
import { HoldfastError } from '@holdfast/protocol';
import type { ShardLeaders } from './send-command.ts';
import type { ShardSession } from './shard-session.ts';

/** What a heartbeat says beside the shard and the session. */
export interface HeartbeatFlags {
  readonly hasSuccessor: boolean;
  readonly isUpgrading?: boolean;
}

/**
 * Whether a shard has this session, or has ended it or an earlier one. Opens none. Throws outages.
 */
export async function wasBegun(
  cluster: ShardLeaders,
  { shard, id, from }: ShardSession,
  heartbeat: HeartbeatFlags,
): Promise<boolean> {
  if (from > 0) return true;
  try {
    await cluster.callLeader(shard, 'meta.keepalive', { shard, session: id, ...heartbeat });
    return true;
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'SESSION_EXPIRED') throw error;
    return error.detail['hasEnded'] === true;
  }
}
