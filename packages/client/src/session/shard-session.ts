/** What a client knows of its session with one shard. */
import { randomBytes } from 'node:crypto';
import type { SessionId, ShardId, VolumeNumber } from '@holdfast/protocol';

/** The session with one shard. */
export interface ShardSession {
  readonly shard: ShardId;
  readonly id: SessionId;
  /** Lower sequence numbers belong to sessions before it. */
  readonly from: number;
  /** For each volume, the sequence number of the last command that has succeeded. */
  readonly lastApplied: Map<VolumeNumber, number>;
  opened: Promise<void> | undefined;
  timer: NodeJS.Timeout | undefined;
  /** When the last answered heartbeat was sent (performance.now). */
  confirmedAtMs: number;
  readonly begunAtMs: number;
  /** The shard's disk is far from full. */
  hasAmpleSpace: boolean;
  /** The shard has ended it. Its open files may not be stale yet. */
  hasEnded: boolean;
  ending: Promise<void> | undefined;
}

/** The state of a session that this process has not opened yet. */
export function newShardSession(shard: ShardId, id: SessionId, from: number): ShardSession {
  return {
    shard,
    id,
    from,
    lastApplied: new Map(),
    opened: undefined,
    timer: undefined,
    confirmedAtMs: Number.NEGATIVE_INFINITY,
    begunAtMs: performance.now(),
    hasAmpleSpace: false,
    hasEnded: false,
    ending: undefined,
  };
}

/** A random session id. */
export function newSessionId(): SessionId {
  return randomBytes(8).toString('hex') as SessionId;
}
