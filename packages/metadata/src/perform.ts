/** Calls the function of each operation. */
import { HoldfastError, type Operation, type OperationAnswer } from '@holdfast/protocol';
import { lendChunks, noteLoan, returnChunks } from './clones/loans.ts';
import type { Context } from './context.ts';
import { beginFlatten, flatten } from './flatten/flatten.ts';
import {
  attachVolume,
  detachVolume,
  enterVolume,
  leaveVolume,
  setAccess,
  useAlone,
} from './operations/access.ts';
import { noteAccesses, setAttributes } from './operations/attributes.ts';
import { cloneVolume } from './operations/clones.ts';
import { destroyVolume } from './operations/destroy.ts';
import { fallocate, moveInline, writeExtents } from './operations/extents.ts';
import { raiseGcWatermark } from './operations/gc-watermark.ts';
import { enterIncarnation } from './operations/incarnation.ts';
import {
  acquireUnlessRaising,
  prepareLevel,
  raiseLevel,
  recallDelegations,
} from './operations/levels.ts';
import { releaseLocks, setLock } from './operations/locks.ts';
import { create, link, removeDirectory, unlink } from './operations/names.ts';
import { resumeCaching, stopCaching } from './operations/no-cache.ts';
import { snapshotBeforeOutage } from './operations/outage-snapshot.ts';
import { forOwners } from './operations/owner-rights.ts';
import { chunksCollected, reclaim } from './operations/reclaim.ts';
import {
  adoptBaseRecords,
  cloneRemote,
  holdForRemoteClone,
  releaseForRemoteClone,
} from './operations/remote-clones.ts';
import { rename } from './operations/rename.ts';
import { repack } from './operations/repack.ts';
import { acknowledgeRollback, rollbackVolume } from './operations/rollback.ts';
import {
  closeSession,
  expireSession,
  keepIntents,
  noteAbsence,
  openSession,
  releaseOrphans,
} from './operations/sessions.ts';
import { createSnapshot, keepSnapshot, removeSnapshot } from './operations/snapshots.ts';
import { trashVolume, untrashVolume } from './operations/trash.ts';
import {
  downgradeDelegation,
  initVolume,
  returnDelegation,
  setQuota,
} from './operations/volumes.ts';
import { removeXattr, setXattr } from './operations/xattrs.ts';

const OPERATIONS: {
  readonly [Name in Operation['op']]: (
    context: Context,
    operation: Extract<Operation, { op: Name }>,
  ) => OperationAnswer;
} = {
  'init-volume': initVolume,
  'set-quota': setQuota,
  'set-access': setAccess,
  'attach-volume': attachVolume,
  'detach-volume': detachVolume,
  'enter-volume': enterVolume,
  'leave-volume': leaveVolume,
  'use-alone': useAlone,
  'destroy-volume': destroyVolume,
  'trash-volume': trashVolume,
  'untrash-volume': untrashVolume,
  'create-snapshot': createSnapshot,
  'snapshot-before-outage': snapshotBeforeOutage,
  'remove-snapshot': removeSnapshot,
  'keep-snapshot': keepSnapshot,
  'clone-volume': cloneVolume,
  'hold-snapshot': holdForRemoteClone,
  'release-snapshot': releaseForRemoteClone,
  'clone-remote': cloneRemote,
  'adopt-base-records': adoptBaseRecords,
  'lend-chunks': lendChunks,
  'note-loan': noteLoan,
  'return-chunks': returnChunks,
  'begin-flatten': beginFlatten,
  flatten,
  'rollback-volume': rollbackVolume,
  'acknowledge-rollback': acknowledgeRollback,
  create,
  link,
  unlink: forOwners(unlink),
  rmdir: forOwners(removeDirectory),
  rename: forOwners(rename),
  'set-attributes': forOwners(setAttributes),
  'write-extents': writeExtents,
  fallocate,
  'move-inline': moveInline,
  repack,
  'set-xattr': forOwners(setXattr),
  'remove-xattr': forOwners(removeXattr),
  'note-accesses': noteAccesses,
  'set-lock': setLock,
  'release-locks': releaseLocks,
  'release-orphans': releaseOrphans,
  'open-session': openSession,
  'close-session': closeSession,
  'expire-session': expireSession,
  'note-absence': noteAbsence,
  'keep-intents': keepIntents,
  'replay-intents': () => {
    throw new HoldfastError('INTERNAL', 'intents are replayed in the name of their session');
  },
  'acquire-delegation': acquireUnlessRaising,
  'downgrade-delegation': downgradeDelegation,
  'return-delegation': returnDelegation,
  'stop-caching': stopCaching,
  'resume-caching': resumeCaching,
  batch: () => {
    throw new HoldfastError('INTERNAL', 'a batch is done step by step');
  },
  reclaim,
  'chunks-collected': chunksCollected,
  'prepare-level': prepareLevel,
  'recall-delegations': recallDelegations,
  'raise-level': raiseLevel,
  'raise-gc-watermark': raiseGcWatermark,
  'enter-incarnation': enterIncarnation,
};

/** Stages the changes of a validated operation. Throws if the operation is refused. */
export function perform(context: Context, operation: Operation): OperationAnswer {
  const act: (context: Context, operation: never) => OperationAnswer = OPERATIONS[operation.op];
  return act(context, operation as never);
}
