/** Names of snapshots: VOLUME@NAME, and those that Holdfast gives by itself. */
import { HoldfastError } from '../errors/errors.ts';

/** VOLUME or VOLUME@SNAPSHOT, as users write them. BAD_REQUEST when it is neither. */
export function parseSnapshotName(text: string): {
  readonly volume: string;
  readonly name?: string;
} {
  const [volume = '', name, ...rest] = text.split('@');
  if (volume === '' || name === '' || rest.length > 0) throw noSnapshotName(text);
  return name === undefined ? { volume } : { volume, name };
}

/** VOLUME@SNAPSHOT. BAD_REQUEST when either is missing. */
export function parseWholeSnapshotName(text: string): {
  readonly volume: string;
  readonly name: string;
} {
  const { volume, name } = parseSnapshotName(text);
  if (name === undefined) throw noSnapshotName(text);
  return { volume, name };
}

function noSnapshotName(text: string): HoldfastError {
  const shown = text.replaceAll(/[^\x20-\x7e]/g, '?').slice(0, 80);
  return new HoldfastError('BAD_REQUEST', `name a snapshot as VOLUME@NAME, not '${shown}'`);
}

/** The name prefix of the snapshots that backups and exports make for themselves. */
export const BACKUP_SNAPSHOTS = 'holdfast-backup-';

/** The name prefix of the snapshot to which a volume is rolled back after an unfinished receive. */
export const RECEIVE_SNAPSHOTS = 'holdfast-receive-';

/** The name prefix of the snapshots that mirrors take and remove. */
export const MIRROR_SNAPSHOTS = 'holdfast-mirror-';

/** The name prefix of a volume's last state with two copies. ClusterMap.singleSince follows it. */
export const OUTAGE_SNAPSHOTS = 'holdfast-outage-';

/** The name prefix of the snapshot that keeps a volume's state from before a rollback. */
export const ROLLBACK_SNAPSHOTS = 'before-rollback-';

/** Name of the directory of snapshots, in the root of every volume. */
export const SNAPSHOTS_NAME = '.snapshots';

/**
 * A hidden directory that exists in a volume's root during a receive from another cluster. It marks
 * the content as being between the old state and the new one.
 */
export const RECEIVING_NAME = '.holdfast-receive';

/**
 * The name prefix of a hidden staging directory in a volume's root. Content is built there and then
 * moved up, all or nothing. It is created in an empty root, so it is the oldest entry.
 */
export const STAGE_PREFIX = '.holdfast-import-';
/** The name suffix of a staging directory whose content is complete and is being moved up. */
export const STAGE_COMPLETE = '-complete';

/** Ends the name of the staging directory of `holdfast volume move-in`, which stays from one pass to the next. */
export const MOVE_STAGE_ID = 'move';

/** Whether a staging directory is that of a move, complete or not. */
export function isMoveStage(stage: string): boolean {
  return stage.startsWith(`${STAGE_PREFIX}${MOVE_STAGE_ID}`);
}

/**
 * The advice for a staging directory whose writer was killed. Removing a complete one would lose
 * part of the content.
 */
export function stageAdvice(stage: string): string {
  if (isMoveStage(stage))
    return "stop the programs that use that directory, and run the same 'holdfast volume move-in' with --finish";
  return stage.endsWith(STAGE_COMPLETE)
    ? `do it again: '${stage}' has the rest of its content`
    : `do it again, or remove '${stage}' from the volume's root`;
}

/** Why a volume cannot be used that has the staging directory of a move. */
export function movingInText(volume: string, stage: string): string {
  return `a directory is being moved into volume '${volume}'; ${stageAdvice(stage)}`;
}

/** How many of a root's oldest entries are searched for a staging directory. */
export const STAGE_AMONG = 16;
