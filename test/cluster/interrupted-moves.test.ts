// @module-tag long
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DiskSet } from '../../packages/chunk-store/src/index.ts';
import { stubIn } from '../../packages/chunk-store/src/stubs.ts';
import { openTestDisks } from '../../packages/chunk-store/src/testing/disk-bench.ts';
import { BYTES, CHUNK, KINDS, MADE_AT, type MoveKind, move, PARITY } from './move-kinds.ts';
import { VolatileDisk } from './power/volatile-disk.ts';

const MOVE = join(import.meta.dirname, 'interrupted-move.main.ts');

/** Whether the chunk reads as it was written. Only an exchange with the bucket may have left a stub, and only a conversion a part. */
function isWhole(set: DiskSet, { exchange }: MoveKind): Promise<boolean> {
  return set.read(CHUNK, 0, BYTES.length, true).then(
    ({ bytes, part }) => Buffer.compare(part && exchange ? PARITY : BYTES, bytes) === 0,
    (error: unknown) => exchange !== undefined && stubIn(error)?.length === BYTES.length,
  );
}

describe.each(['is killed', 'loses its power'])('a peer that %s', (how) => {
  let root: string;
  let disks: VolatileDisk[];

  beforeAll(() => {
    root = mkdtempSync('/var/tmp/holdfast-moves-');
    disks = ['ssd', 'hdd'].map((name) => new VolatileDisk(join(root, name), 256));
  });
  afterAll(() => {
    for (const disk of disks) disk.unmount();
    rmSync(root, { recursive: true });
  });

  /** False if the move has fewer steps. */
  async function interrupt(name: string, kind: MoveKind, step: number): Promise<boolean> {
    const [home = '', added = ''] = disks.map(({ path }) => join(path, `${name}-${step}`));
    const clock = { second: MADE_AT };
    const options = { nowMs: () => clock.second * 1000, segmentBytes: 110_000 };
    mkdirSync(added);
    const before = await openTestDisks(home, options);
    await before.disks.add({ path: added, class: 'hdd' });
    await before.write(CHUNK, BYTES);
    await kind.prepare({ set: before, added, clock });
    await before.close();
    const cut = how === 'is killed' ? [] : disks;
    for (const { path } of cut) execFileSync('sync', ['-f', path]);
    const args = [MOVE, home, name, String(step), ...cut.map(({ path }) => path)];
    const { signal, status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    expect(signal ?? status, stderr).toBeOneOf(['SIGKILL', 0]);
    if (signal !== null) for (const disk of cut) disk.remount();
    clock.second = kind.second;
    const set = await openTestDisks(home, options);
    try {
      expect(await isWhole(set, kind), `after step ${step}`).toBe(true);
      await set.mover.round();
      await move(set, kind);
      const { ssd, saved, coded, archived } = set.tiering.bytesOf([CHUNK]);
      const form = archived > 0 ? 'stub' : coded > 0 ? 'part' : saved > 0 ? 'compressed' : 'plain';
      const found = [await isWhole(set, kind), set.digests.total, ssd > 0 ? 'ssd' : 'hdd', form];
      expect(found, `after step ${step}`).toEqual([true, 1, ...kind.end]);
      expect(set.report().map(({ state }) => state)).toEqual(
        name === 'drain' ? ['up'] : ['up', 'up'],
      );
    } finally {
      await set.close();
    }
    return signal !== null;
  }

  it.each(Object.entries(KINDS))(
    'has the chunk once after each step of the move "%s", and ends it',
    async (name, kind) => {
      let step = 1;
      while (await interrupt(name, kind, step)) step++;
      expect(step).toBeGreaterThan(3);
    },
  );
});
