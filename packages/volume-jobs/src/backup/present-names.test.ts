import type { VolumeNumber } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { backedUpVolume, backupHost } from './lineage.ts';
import { type AskingCluster, type NameSources, withPresentNames } from './present-names.ts';

const HERE = 'aaaaaaaa';
const LOST = 'bbbbbbbb';

/** A backup's id is its time in milliseconds. */
function backup(ms: number, cluster: string, volume: string, number: number, continues?: number) {
  const origin = continues === undefined ? [] : [`holdfast-continues=${continues}`];
  const tags = [`volume=${volume}`, `holdfast-base=${number}/1`, ...origin];
  return { id: String(ms), hostname: backupHost(cluster), tags, timeNs: BigInt(ms) * 1_000_000n };
}

function here(
  ...volumes: readonly [string, number, Partial<AskingCluster['volumes'][number]>?][]
): AskingCluster {
  return {
    clusterId: HERE,
    volumes: volumes.map(([name, number, more]) => ({
      name,
      number: number as VolumeNumber,
      ...more,
    })),
  };
}

function saved(ms: number, name: string, number: number): NameSources['saved'] {
  return [
    {
      savedAt: new Date(ms).toISOString(),
      settings: { clusterId: LOST, volumes: [{ name, number }] },
    },
  ];
}

const namesOf = (all: ReturnType<typeof backup>[], sources: Partial<NameSources>): string[] =>
  withPresentNames(all, { saved: [], ...sources }).map(backedUpVolume);

describe("the name of a backup's volume", () => {
  it('is the one in the cluster, also after a swap, and leaves other clusters alone', () => {
    const all = [backup(1, HERE, 'a', 1), backup(2, HERE, 'b', 2), backup(3, LOST, 'a', 1)];
    expect(namesOf(all, { cluster: here(['b', 1], ['a', 2], ['c', 3]) })).toEqual(['b', 'a', 'a']);
  });

  it('is that of its newest backup, or of the saved settings if they are newer', () => {
    const all = [backup(1, LOST, 'a', 1), backup(3, LOST, 'b', 1)];
    expect(namesOf(all, {})).toEqual(['b', 'b']);
    expect(namesOf(all, { saved: saved(2, 'a', 1) })).toEqual(['b', 'b']);
    expect(namesOf(all, { saved: saved(4, 'c', 1) })).toEqual(['c', 'c']);
  });

  it('is unknown for what restic has made', () => {
    expect(
      namesOf([{ ...backup(1, HERE, 'a', 1), tags: [] }], { cluster: here(['b', 1]) }),
    ).toEqual(['']);
  });
});

describe('the backups of a lost volume', () => {
  const all = [backup(1, LOST, 'db', 1), backup(2, HERE, 'db', 5, 1)];
  const renamed = { formerNames: ['db'], restoredBackup: '2' };

  it('go along when the volume that has taken its place is renamed', () => {
    expect(namesOf(all, { cluster: here(['new', 6, renamed]) })).toEqual(['new', 'new']);
  });

  it('stay when a copy is renamed', () => {
    expect(
      namesOf(all, { cluster: here(['new', 6, { ...renamed, formerNames: ['copy'] }]) }),
    ).toEqual(['db', 'db']);
  });

  it('stay with another volume that was restored under its name', () => {
    const cluster = here(['new', 6, renamed], ['db', 7, { restoredBackup: '2' }]);
    expect(namesOf(all, { cluster })).toEqual(['db', 'db']);
  });
});
