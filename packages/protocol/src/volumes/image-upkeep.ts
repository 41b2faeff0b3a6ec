/** What a host with mounted block volumes and the leader of the system shard tell each other. Since feature level 2. */
import type { VolumeNumber } from '../ids.ts';

/** Milliseconds after which a host thaws a file system, whatever it has heard. */
export const FREEZE_MS_MAX = 10_000;

/** Somebody wants a block volume frozen, to take a snapshot. */
export interface FreezeRequest {
  readonly id: string;
  readonly volume: VolumeNumber;
}

/** What the host says. */
export interface ImageReport {
  readonly host: string;
  /** The block volumes that it has mounted. */
  readonly volumes: readonly VolumeNumber[];
  /** The ids of the requests that it knows of, and of those whose volumes are frozen now. */
  readonly known: readonly string[];
  readonly met: readonly string[];
  /** It is from a mount, which only writes file systems back, and is asked when no driver answers. Since feature level 4. */
  readonly onlyFlushes?: boolean;
}

/** What the leader answers, as soon as the requests differ from those that are known, or after 4 s. */
export interface ImageNews {
  /** All other volumes are to be thawed. */
  readonly requests: readonly FreezeRequest[];
  /** The size that each of the reported volumes is to have, in bytes; 0 for one that is gone. */
  readonly sizes: readonly number[];
}
