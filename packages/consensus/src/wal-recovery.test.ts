import { type Entry, type HardState, membershipOf } from '@holdfast/raft';
import { expect, it } from 'vitest';
import { FaultyDisk } from './testing/faulty-disk.ts';
import { Wal } from './wal.ts';

function open(disk: FaultyDisk): Promise<Wal> {
  return Wal.open({ disk, segmentBytes: 16_384, onFatal: () => {} });
}

/** From now on, collects what a power cut can leave in each flush: every choice of the first five sectors. */
function powerCuts(disk: FaultyDisk): FaultyDisk[] {
  const cuts: FaultyDisk[] = [];
  disk.beforeSync = async () => {
    for (let kept = 0; kept < 32; kept++)
      cuts.push(disk.afterCrash((sector) => (kept >> sector) % 2 === 1));
  };
  return cuts;
}

it('takes no torn write for damage, wherever in a sector its batch begins', async () => {
  for (let shift = 0; shift < 512; shift += 8) {
    const disk = new FaultyDisk();
    const wal = await open(disk);
    const entry = (index: number, bytes: number) =>
      ({ index, term: 1, kind: 'normal', data: new Uint8Array(bytes).fill(7) }) as const;
    await wal.create(1, membershipOf([1]));
    await wal.append({ group: 1, entries: [entry(1, shift)], mustSync: true });
    const cuts = powerCuts(disk);
    const entries = [entry(2, 3), entry(3, 1_100), entry(4, 300)];
    await wal.append({ group: 1, entries, mustSync: true });
    await wal.abandon();
    expect(cuts).toHaveLength(32);
    for (const cut of cuts) {
      const again = await open(cut);
      expect([1, 4]).toContain(again.groups.get(1)?.lastIndex());
      await again.abandon();
    }
  }
});

it('drops garbage behind the last batch', async () => {
  const disk = new FaultyDisk();
  const wal = await open(disk);
  await wal.create(1, membershipOf([1]));
  const entry = { index: 1, term: 1, kind: 'normal', data: new Uint8Array(64).fill(7) } as const;
  await wal.append({ group: 1, entries: [entry], mustSync: true });
  await wal.abandon();
  const { bytes } = [...disk.files.values()][0]!;
  const end = bytes.lastIndexOf(7) + 1;
  bytes.fill(0xa5, end, end + 2_000);
  const again = await open(disk);
  expect([again.groups.get(1)?.lastIndex(), again.tornBytes]).toEqual([1, 2_000]);
  await again.abandon();
});

/**
 * Group 1 has the entries 1 to 3 of term 1, in the old segment or the new one. While the new segment gets its first batch, its
 * old leader sends a fourth, and a new one replaces all but the first. Answers what power cuts leave from then on.
 */
async function replacedAtNewSegment(
  entriesAreOld: boolean,
  isAbandoned: boolean,
): Promise<FaultyDisk[]> {
  const disk = new FaultyDisk();
  const wal = await open(disk);
  const entry = (index: number, term: number, bytes = 8) =>
    ({ index, term, kind: 'normal', data: new Uint8Array(bytes).fill(7) }) as const;
  const append = (group: number, entries: Entry[], hardState?: HardState) =>
    wal.append({ group, entries, mustSync: true, ...(hardState && { hardState }) });
  for (const group of [1, 2]) await wal.create(group, membershipOf([1, 2, 3]));
  const first = () => append(1, [entry(1, 1), entry(2, 1), entry(3, 1)]);
  await append(2, [entry(1, 1, 9_000)]);
  if (entriesAreOld) await first();
  const cuts: FaultyDisk[] = [];
  let ended: Promise<void> | undefined;
  const replaced = Promise.withResolvers<void>();
  disk.beforeSync = async () => {
    disk.beforeSync = async () => void cuts.push(disk.copy());
    append(1, [entry(4, 1)]).catch(() => {});
    replaced.resolve(append(1, [entry(2, 2)], { term: 2, vote: 0, commit: 2 }));
    if (isAbandoned) ended = wal.abandon();
  };
  const writes = [append(2, [entry(2, 1, 9_000)]), replaced.promise];
  if (!entriesAreOld) writes.push(first());
  await (isAbandoned ? Promise.allSettled(writes) : Promise.all(writes));
  await (ended ?? wal.close());
  return [...cuts, disk];
}

it.each([
  [true, false],
  [false, false],
  [true, true],
  [false, true],
])(
  'opens, and counts no replaced entry as committed, when a leader changes at a new segment (old entries: %s, abandoned: %s)',
  async (entriesAreOld, isAbandoned) => {
    for (const cut of await replacedAtNewSegment(entriesAreOld, isAbandoned)) {
      const again = await open(cut);
      const log = again.groups.get(1)!;
      expect(log.hardState.commit < 2 || log.term(2) === 2).toBe(true);
      await again.abandon();
    }
  },
);
