/** Lists volumes that are being filled from a backup, or from a local Docker volume. */

import { backupSourceText, restoredPercent } from '@holdfast/protocol';
import type { StoredVolume } from '@holdfast/registry';

/** A volume that is not complete. */
export interface RestoreStatus {
  readonly volume: string;
  /** REPOSITORY:VOLUME[@BACKUP], or words that name a local Docker volume. */
  readonly from: string;
  readonly state: 'restoring' | 'failed';
  /** When it entered that state, ISO 8601. */
  readonly since: string;
  /** 0 … 100; absent while nobody knows how much there is. */
  readonly percent?: number;
  /** Where it is filled, or was last; absent while nobody does it. */
  readonly host?: string;
  /** Why the last try failed. */
  readonly trouble?: string;
}

/** All of them, failed ones first. */
export function restoreStatuses(volumes: Iterable<StoredVolume>): readonly RestoreStatus[] {
  const all = [...volumes].flatMap(({ record, removal }): RestoreStatus[] => {
    const { restore, name } = record;
    if (restore === undefined || restore.state === 'done' || removal !== undefined) return [];
    const { source, state, since, claim, trouble } = restore;
    const percent = restoredPercent(restore);
    return [
      {
        volume: name,
        from: backupSourceText(source),
        state,
        since,
        ...(percent !== undefined && { percent }),
        ...(claim !== undefined && { host: claim.host }),
        ...(trouble !== undefined && { trouble }),
      },
    ];
  });
  return all.sort((a, b) => Number(b.state === 'failed') - Number(a.state === 'failed'));
}
