/** The snapshots that backups and exports take for themselves, told by their names. */
import { HOLDS_FROM } from '../ids.ts';

/** The middle part is only in those that stay for the next backup: the first digits of the repository's id. */
const NAME = /^holdfast-backup-(?:([0-9a-f]{8})-)?([0-9a-f]{10})$/;

/** Whether a snapshot stays so that the next backup into the repository of this id can tell what has changed. */
export function isKeptFor(snapshot: string, repositoryId: string): boolean {
  return NAME.exec(snapshot)?.[1] === repositoryId.slice(0, 8);
}

/** Whether a backup, an export or a send has taken a snapshot, and how long it is for. Undefined for all others. */
export function backupSnapshotKind(snapshot: string): 'temporary' | 'base' | undefined {
  const [isOwn, repository] = NAME.exec(snapshot) ?? [];
  return isOwn === undefined ? undefined : repository === undefined ? 'temporary' : 'base';
}

/** A repository that the cluster knew by name. */
export interface RemovedRepository {
  readonly id: string;
  /** ISO 8601. The snapshots of earlier backups into it are not needed any more. */
  readonly removedAt: string;
}

/** The byte of the volume's root that whoever works with such a snapshot locks. It lies beyond what any program locks. */
export function lockedByteOf(snapshot: string): number {
  return HOLDS_FROM + Number.parseInt(NAME.exec(snapshot)?.[2] ?? '0', 16);
}
