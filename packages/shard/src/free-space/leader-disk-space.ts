/** Tells whether a peer has enough space on its disks to lead shards. */
import type { Wal } from '@holdfast/consensus';
import { diskReserve } from '@holdfast/durable';
import type { ShardId } from '@holdfast/protocol';

/** Of the disks of a peer's log and of its metadata, which are one as a rule. */
export interface LeaderDiskSpace {
  /** Changes that need space are refused there, or all. */
  readonly isFull: boolean;
  /** Of the fuller disk, beside the reserve. */
  readonly freeBytes: number;
  /** It has lately stood still, or given a shard away because it writes too slowly. */
  readonly isSlow?: boolean;
  /** Other peers cannot connect to it: see OwnReach. */
  readonly isUnreachable?: boolean;
  /** How many shards it leads. Another peer sees only those of which it is a member itself. */
  readonly leads?: number;
  /** The shards that it could not serve at once: see ShardHost.mayLead. */
  readonly unready?: readonly ShardId[];
}

/** The space here, looked at anew. `statePath`: any place on the disk of the metadata. */
export async function leaderDiskSpace(
  wal: Pick<Wal, 'freeBytes' | 'isScarce'>,
  statePath: string,
): Promise<LeaderDiskSpace> {
  const logBytes = await wal.freeBytes();
  const state = await diskReserve(statePath);
  return {
    isFull: wal.isScarce || state.freeBytes < state.forMetadata,
    freeBytes: Math.max(0, Math.min(logBytes, state.freeBytes) - state.forChunks),
  };
}
