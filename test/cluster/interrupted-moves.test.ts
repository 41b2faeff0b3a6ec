// @module-tag long
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type DiskClass, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DiskSet } from '../../packages/chunk-store/src/index.ts';
import { openTestDisks } from '../../packages/chunk-store/src/testing/disk-bench.ts';
import { LoopDisk } from './loop-disk.ts';

const MOVE = join(import.meta.dirname, 'interrupted-move.ts');
const MADE_AT = 1_800_000_000;
/** Seconds since the epoch, at which the chunk is cold. */
const LATER = MADE_AT + 30 * 86_400;
const CHUNK = makeChunkId(0 as PartitionId, 'abcdefabcdef', 1, MADE_AT);
const BYTES = Buffer.from(randomBytes(50_000).toString('hex'));

interface Scene {
  readonly set: DiskSet;
  readonly added: string;
  readonly clock: { second: number };
}

interface MoveKind {
  /** Begins with a plain copy on the SSD of the data directory, and makes the move due. */
  readonly prepare: (scene: Scene) => Promise<unknown>;
  readonly second: number;
  /** Where the copy is in the end, and whether it is compressed. */
  readonly end: readonly [DiskClass, boolean];
}

const pin = ({ set }: Scene, wanted: DiskClass) => set.tiering.wish([CHUNK], { class: wanted });

const KINDS: Readonly<Record<string, MoveKind>> = {
  down: { prepare: (scene) => pin(scene, 'hdd'), second: MADE_AT, end: ['hdd', true] },
  up: {
    prepare: async (scene) => {
      await pin(scene, 'hdd');
      await scene.set.mover.round();
      await pin(scene, 'ssd');
    },
    second: MADE_AT,
    end: ['ssd', false],
  },
  drain: {
    prepare: async (scene) => {
      await pin(scene, 'hdd');
      await scene.set.mover.round();
      await scene.set.disks.drain(scene.added);
    },
    second: MADE_AT,
    end: ['ssd', true],
  },
  compression: { prepare: async () => {}, second: LATER, end: ['ssd', true] },
  decompression: {
    prepare: async ({ set, clock }) => {
      clock.second = LATER - 600;
      await set.mover.round();
      for (; clock.second < LATER; clock.second += 300) await set.tiering.used([CHUNK]);
    },
    second: LATER,
    end: ['ssd', false],
  },
};

describe.each(['is killed', 'loses its power'])('a peer that %s', (how) => {
  let root: string;
  let disks: [LoopDisk, LoopDisk];

  beforeAll(() => {
    root = mkdtempSync('/var/tmp/holdfast-moves-');
    disks = [new LoopDisk(join(root, 'ssd'), '256M'), new LoopDisk(join(root, 'hdd'), '256M')];
  });
  afterAll(() => {
    for (const disk of disks) disk.unmount();
    rmSync(root, { recursive: true });
  });

  /** False if the move has fewer steps. */
  async function interrupt(
    name: string,
    { prepare, second, end }: MoveKind,
    step: number,
  ): Promise<boolean> {
    const [home = '', added = ''] = disks.map(({ path }) => join(path, `${name}-${step}`));
    const clock = { second: MADE_AT };
    const options = { nowMs: () => clock.second * 1000, segmentBytes: 110_000 };
    mkdirSync(added);
    const before = await openTestDisks(home, options);
    await before.disks.add({ path: added, class: 'hdd' });
    await before.write(CHUNK, BYTES);
    await prepare({ set: before, added, clock });
    await before.close();
    const cut = how === 'is killed' ? [] : disks;
    for (const { path } of cut) execFileSync('sync', ['-f', path]);
    const args = [MOVE, home, String(second), String(step), ...cut.map(({ path }) => path)];
    const { signal, status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    expect(signal ?? status, stderr).toBeOneOf(['SIGKILL', 0]);
    if (signal !== null) for (const disk of cut) disk.remount();
    clock.second = second;
    const set = await openTestDisks(home, options);
    try {
      const isWhole = async () => BYTES.equals((await set.read(CHUNK, 0, BYTES.length)).bytes);
      expect(await isWhole(), `after step ${step}`).toBe(true);
      for (let round = 0; round < 3; round++) await set.mover.round();
      const tiers = set.tiering.bytesOf([CHUNK]);
      const found = [
        await isWhole(),
        set.digests.total,
        tiers.ssd > 0 ? 'ssd' : 'hdd',
        tiers.saved > 0,
      ];
      expect(found, `after step ${step}`).toEqual([true, 1, ...end]);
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
