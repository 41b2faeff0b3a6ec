/** What the changes of one volume need of the rest of the mount. */

import type { IntentLog } from '../fsync/intent-log.ts';
import type { Session, VolumeAddress } from '../session/session.ts';
import type { NextBatchOptions } from './batches/next-batch.ts';
import type { DirtyChunks } from './data/dirty-chunks.ts';
import type { ChangeLog } from './journal/change-log.ts';

/** What VolumeChanges works with. */
export interface VolumeChangesOptions {
  readonly address: VolumeAddress;
  readonly session: Pick<
    Session,
    | 'execute'
    | 'view'
    | 'idWith'
    | 'internalContext'
    | 'answered'
    | 'trustedUntilMs'
    | 'leaseLapses'
    | 'generation'
    | 'refuseStale'
    | 'changesLost'
    | 'hasAmpleSpace'
    | 'sequenceOf'
  >;
  readonly log: ChangeLog;
  /** Makes small changes durable beyond this host before the shard has them. */
  readonly intents?: IntentLog | undefined;
  readonly contents: Pick<
    DirtyChunks,
    'durable' | 'forget' | 'store' | 'isShort' | 'fenced' | 'grow' | 'notesOf'
  >;
  readonly mayPack?: NextBatchOptions['mayPack'];
  /** See SequentialWritesOptions. */
  readonly runBytesMin?: number | undefined;
  /** Whether this session has the volume's read delegation, and so gets its recalls. */
  readonly isCached: () => boolean;
  /** Called when acknowledged changes are lost. All open files of the volume become stale. */
  readonly onLost: (reason: unknown) => void;
  /** Called before a write delegation ends, while changes are still accepted. Never rejects. */
  readonly beforeOthersRead?: (() => Promise<void>) | undefined;
  /** See WriteBack.hasRepeats. */
  readonly hasRepeats?: () => boolean;
  /**
   * If true, a batch that meets an outage is lost instead of retried, and its work is discarded.
   */
  readonly isForBulkOnly?: boolean | undefined;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}
