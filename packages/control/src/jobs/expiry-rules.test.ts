import type { LastBackup, Snapshot, VolumeRecord } from '@holdfast/protocol';
import { SAFETY_SNAPSHOT_MS, safetySnapshotName } from '@holdfast/schedule';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { expiredAmong, isForgotten, surplusAmong, whyBaseGoes } from './expiry-rules.ts';

const HOUR_MS = 3_600_000;
const WEEK_MS = SAFETY_SNAPSHOT_MS;

function named(name: string, atMs = 0): Snapshot {
  return {
    name,
    generation: atMs + 1,
    timeNs: BigInt(atMs) * 1_000_000n,
    clones: 0,
    usedBytes: 0,
    usedInodes: 1,
  };
}

function safety(atMs: number, { level = 4, isOfGroup = false } = {}): Snapshot {
  const timeNs = BigInt(atMs) * 1_000_000n;
  return named(safetySnapshotName('rollback', { timeNs, level, isOfGroup }), atMs);
}

const volume = (name: string, snapshots: readonly Snapshot[]) => ({
  record: { name } as VolumeRecord,
  snapshots,
});

/** For each group that goes, the names of its volumes. */
function going(
  volumes: ReturnType<typeof volume>[],
  { nowMs = 100, hasAll = true, needed = new Set<string>() },
): string[] {
  return expiredAmong(volumes, { nowMs, hasAll, needed }).map((group) =>
    group.map(({ record }) => record.name).join(),
  );
}

describe('a safety snapshot', () => {
  it('goes after a week, unless it is kept or needed', () => {
    const one = safety(0);
    expect(going([volume('a', [one])], { nowMs: WEEK_MS - 1 })).toEqual([]);
    expect(going([volume('a', [one])], { nowMs: WEEK_MS })).toEqual(['a']);
    expect(going([volume('a', [one])], { nowMs: WEEK_MS, needed: new Set([one.name]) })).toEqual(
      [],
    );
    expect(going([volume('a', [{ ...one, isKept: true }])], { nowMs: WEEK_MS })).toEqual([]);
  });

  it("stays if it is a user's or an earlier release's, and is then reminded of", () => {
    const old = [named('before-restore-friday'), safety(0, { level: 3 }), named('split-brain-1')];
    expect(going([volume('a', old)], { nowMs: 100 * WEEK_MS })).toEqual([]);
    const others = [
      named('mine'),
      named('csi-1'),
      named('holdfast-mirror-1'),
      safety(0),
      { ...named('split-brain-2'), isKept: true as const },
    ];
    const forgotten = (nowMs: number) =>
      [...old, ...others].filter((one) => isForgotten(one, { nowMs, isMirrored: true }));
    expect([forgotten(WEEK_MS - 1), forgotten(WEEK_MS)]).toEqual([[], old]);
  });

  it('makes room for newer ones, but for the first of each hour', async () => {
    const series = fc.array(fc.nat(HOUR_MS / 8), { minLength: 20, maxLength: 100 });
    for (const gaps of await fc.sample(series, { seed: 1, numRuns: 30 })) {
      let [atMs, left] = [0, [] as Snapshot[]];
      const firsts = new Map<number, Snapshot>();
      const all = gaps.map((gap) => {
        atMs += gap + 1;
        const taken = safety(atMs);
        firsts.getOrInsert(Math.floor(atMs / HOUR_MS), taken);
        const surplus = surplusAmong([...left, taken]);
        left = [...left, taken].filter((one) => !surplus.includes(one));
        return taken;
      });
      expect(new Set(left)).toEqual(new Set([...firsts.values(), ...all.slice(-10)]));
    }
  });

  it('of a group goes with the others, and only when all have enough newer ones', () => {
    const series = Array.from({ length: 12 }, (_, atMs) => safety(atMs, { isOfGroup: true }));
    const [a, b] = [volume('a', series), volume('b', series)];
    expect(going([a, b], {})).toEqual(['a,b']);
    expect(going([a], { hasAll: false })).toEqual([]);
    expect(going([a, b, volume('c', series.slice(0, 2))], {})).toEqual([]);
    const alone = Array.from({ length: 11 }, (_, index) => safety(20 + index));
    expect(going([volume('a', [...series.slice(0, 2), ...alone])], {})).toEqual([]);
  });
});

describe('the snapshot of a backup', () => {
  const id = 'ab'.repeat(32);
  const snapshot = named('holdfast-backup-abababab-0123456789', 10 * HOUR_MS);
  const at = (hours: number): string => new Date(hours * HOUR_MS).toISOString();
  const noting = (...hours: number[]) => {
    const [lastBackup, ...otherBackups] = hours.map((one) => ({ at: at(one) }) as LastBackup);
    return { record: { lastBackup, otherBackups } as unknown as VolumeRecord, snapshot };
  };

  it('goes with its repository, unless it was taken after that was removed', () => {
    expect(whyBaseGoes(noting(10), [{ id, removedAt: at(11) }])).toBe('removed');
    expect(whyBaseGoes(noting(10), [{ id, removedAt: at(9) }])).toBeUndefined();
    expect(whyBaseGoes(noting(10), [{ id: 'cd'.repeat(32), removedAt: at(11) }])).toBeUndefined();
  });

  it('goes when its volume notes no backup of it, unless there is no room for the note', () => {
    const why = [[], [20], [20, 10], [20, 19, 18, 17]].map((hours) =>
      whyBaseGoes(noting(...hours), []),
    );
    expect(why).toEqual(['unnoted', 'unnoted', undefined, undefined]);
  });
});
