import type { BackupSnapshot } from '@holdfast/backup';
import type { VolumeRecord } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { backupHost, lineageTags, newestOf, withoutDrills } from './lineage.ts';

/** A backup of the volume of this number in a cluster. `restoredBackup`: with which that volume began. */
function backup(id: string, cluster: string, volume: number, restoredBackup?: string) {
  // The volumes of cluster a are the oldest, and those of c the youngest.
  const createdAt = new Date(cluster.charCodeAt(0)).toISOString();
  const record: Partial<VolumeRecord> = { createdAt, ...(restoredBackup && { restoredBackup }) };
  const tags = [`holdfast-base=${volume}/1`, ...lineageTags(record as VolumeRecord)];
  return { id: id as BackupSnapshot['id'], hostname: backupHost(cluster), tags, timeNs: 0n };
}

const BURNT = [backup('a1', 'a', 1), backup('a2', 'a', 1)];

describe('the newest backup of a name', () => {
  it('is that of the only volume, whichever cluster asks', () => {
    expect(newestOf(BURNT, 'b')?.id).toBe('a2');
  });

  it.each([
    ['a new cluster', 'b', /several clusters.* a2 \(holdfast-a.*last of 2\) and e1 \(this cluster/],
    ['the same cluster', 'a', /several volumes.* a2 \(this cluster, volume number 1.* e1 \(/],
  ])('is refused when %s has backed up another volume of that name', (_, cluster, choices) => {
    expect(() => newestOf([...BURNT, backup('e1', cluster, 2)], cluster)).toThrow(choices);
  });

  it('is that of the volume into which the last backup was restored, also twice over', () => {
    const all = [...BURNT, backup('b1', 'b', 1, 'a2'), backup('b2', 'b', 2, 'b1')];
    expect(newestOf(all, 'b')?.id).toBe('b2');
  });

  it('is that of a rebuilt cluster that has passed over the last backup of the lost one', () => {
    expect(newestOf([...BURNT, backup('b1', 'b', 1, 'a1')], 'b')?.id).toBe('b1');
  });

  it('is its own for a cluster that has gone on after a drill, and is refused to the drill', () => {
    const later = { ...backup('a3', 'a', 1), timeNs: 1_000_000_000n };
    const all = [...BURNT, later, backup('b1', 'b', 1, 'a2')];
    expect(newestOf(withoutDrills(all, 'a'), 'a')?.id).toBe('a3');
    expect(() => newestOf(withoutDrills(all, 'b'), 'b')).toThrow(/a3 .* b1/);
  });

  it('is still its own when the backup with which the drill began is forgotten', () => {
    const drill = backup('b1', 'b', 1, 'a2');
    expect(withoutDrills([drill, backup('a9', 'a', 1)], 'a')).toMatchObject([{ id: 'a9' }]);
    // The same backups to a cluster that has replaced b, and has an empty volume.
    expect(withoutDrills([drill, backup('c1', 'c', 1)], 'c')).toHaveLength(2);
    expect(withoutDrills([drill], 'a')).toEqual([drill]);
  });

  it('is refused to a third cluster, which cannot tell a successor from a drill', () => {
    expect(() => newestOf([...BURNT, backup('b1', 'b', 1, 'a2')], 'c')).toThrow(/a2 .* b1/);
  });
});
