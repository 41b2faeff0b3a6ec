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
    | 'silences'
    | 'moment'
    | 'refuseVoid'
    | 'changesLost'
    | 'hasAmpleRoom'
    | 'sequenceOf'
  >;
  readonly log: ChangeLog;
  /** Makes small changes outlive this host before the shard has them. */
  readonly intents?: IntentLog | undefined;
  readonly contents: Pick<
    DirtyChunks,
    'durable' | 'forget' | 'store' | 'isShort' | 'fenced' | 'grow' | 'notesOf'
  >;
  readonly mayPack?: NextBatchOptions['mayPack'];
  /** See SequentialWritesOptions. */
  readonly runBytesMin?: number | undefined;
  /** Whether this session has a delegation of the volume, so that it is told when others want it. */
  readonly isCached: () => boolean;
  /** What programs were told of is lost: all that is open in the volume becomes void. */
  readonly onLost: (reason: unknown) => void;
  /** Called before a hold ends, while changes are still taken. Never rejects. */
  readonly beforeOthersLook?: (() => Promise<void>) | undefined;
  /** See WriteBack.hasRepeats. */
  readonly hasRepeats?: () => boolean;
  /** A batch that meets an outage is lost, and not tried again: its work is thrown away then. */
  readonly isForBulkOnly?: boolean | undefined;
  /** Nanoseconds since the epoch. */
  readonly nowNs: () => bigint;
}
