import { check, chunkUses, planReclaim, ReclaimPlaces, view } from '@holdfast/metadata';
import {
  type ChunkId,
  INTERNAL_SESSION,
  type InodeNumber,
  type Operation,
  ROOT_INODE,
  type VolumeNumber,
} from '@holdfast/protocol';
import { afterEach, describe, expect, it } from 'vitest';
import type { InlineLimits } from './limits.ts';
import { InlineWorld } from './testing/world.ts';

const ONE = 1 as VolumeNumber;
const CLONE = 3 as VolumeNumber;
const EAGER = {
  wastedBytesMin: 1,
  repackMs: 0,
  restMsPerRecord: 0,
  pinnedRestMsPerRecord: 0,
  lookPauseMs: 0,
  youngSeconds: 0,
};
/** The pace counts whole blocks for each read, and these pages are tiny. */
const UNPACED = { ...EAGER, settleMs: 0, bytesPerSecond: Number.MAX_SAFE_INTEGER };

let world: InlineWorld;
afterEach(async () => {
  await world.mover.stop();
  const wrong = [...(await check(world.state)), ...world.errors];
  if (wrong.length > 0) throw new Error(wrong.join('; '));
});

function snapshot(name: string): number {
  const result = world.do({ op: 'create-snapshot', name });
  return (result.ok && result.answer.snapshot?.generation) || 0;
}

const internal = (operation: Operation, volume: VolumeNumber) =>
  world.apply(world.command(operation, volume, INTERNAL_SESSION));

/** Reclaims, repacks until a whole search has found nothing, and deletes the freed chunks. Resolves to the bytes of the others. */
async function settle(): Promise<number> {
  const places = new ReclaimPlaces();
  for (;;) {
    const step = await planReclaim(world.state, 4096, places);
    if (step === undefined) break;
    internal(step, 0 as VolumeNumber);
  }
  for (let before = -1; before < world.moves.length;) {
    before = world.moves.length;
    await world.repack();
  }
  let bytes = 0;
  for await (const { chunk, length, liveBytes } of chunkUses(world.state, ONE))
    if (liveBytes === 0) world.chunks.delete(chunk);
    else bytes += length;
  return bytes;
}

/** A file of 20 bytes, of whose first chunk only the last two are still used. */
function overwritten(
  limits: Partial<InlineLimits> = {},
  level?: number,
): { ino: InodeNumber; chunk: ChunkId } {
  world = new InlineWorld({ ...UNPACED, ...limits }, level);
  const ino = world.file('a');
  const chunk = world.writeChunk(ino, 0, Buffer.from('abcdefghijklmnopqrst'));
  world.writeChunk(ino, 0, Buffer.alloc(18, '-'));
  return { ino, chunk };
}

describe('a sparse chunk that snapshots show', () => {
  const TEXT = '------------------st';

  it('is freed, and they share the copy with the present', async () => {
    const { ino } = overwritten();
    const at = snapshot('s');
    world.writeChunk(ino, 19, Buffer.from('!'));
    expect(await settle()).toBe(21);
    expect((await world.read(ino, { at })).text).toBe(TEXT);
    expect((await world.read(ino)).text).toBe('------------------s!');
    const changes = { view: 'changed-ranges', ino, from: at, offset: 0, count: 10 } as const;
    const { ranges } = await view(world.state, {
      session: INTERNAL_SESSION,
      volume: ONE,
      view: changes,
    });
    expect(ranges).toEqual([{ offset: 19, length: 1 }]);
  });

  it('is freed when its file is gone', async () => {
    const { ino } = overwritten();
    const at = snapshot('s');
    world.do({ op: 'set-attributes', ino, size: 0 });
    expect(await settle()).toBe(20);
    expect((await world.read(ino, { at })).text).toBe(TEXT);
  });

  it('stays below feature level 4', async () => {
    overwritten({}, 3);
    snapshot('s');
    expect(await settle()).toBe(38);
  });

  it.each(['before', 'while'])(
    'stays for a clone that was made %s it is copied, and goes after it',
    async (when) => {
      const { ino } = overwritten();
      snapshot('s');
      const clone = (): void => {
        world.onWritten = () => {};
        const quotas = { quotaBytes: 0, quotaInodes: 0 };
        internal({ op: 'clone-volume', name: 'c', from: ONE, snapshot: 's', ...quotas }, CLONE);
        // From now on the clone has a record of its own that refers to the chunk.
        world.write(ino, 0, '+', CLONE);
      };
      if (when === 'before') clone();
      else world.onWritten = clone;
      expect(await settle()).toBe(38);
      expect((await world.read(ino, { volume: CLONE })).text).toBe(`+${TEXT.slice(1)}`);
      world.do({ op: 'destroy-volume', force: true }, CLONE);
      expect(await settle()).toBe(20);
    },
  );

  it('is not copied by a clone', async () => {
    const { chunk } = overwritten();
    snapshot('s');
    const quotas = { quotaBytes: 0, quotaInodes: 0 };
    internal({ op: 'clone-volume', name: 'c', from: ONE, snapshot: 's', ...quotas }, CLONE);
    const copies = [{ chunk, offset: 18, length: 2, at: 0 }];
    const target = { chunk: `${chunk.slice(0, -2)}ff` as ChunkId, chunkLength: 2 };
    const where = { content: ROOT_INODE + 1, region: 0, from: 0 };
    expect(internal({ op: 'repack', ...where, ...target, copies }, CLONE)).toMatchObject({
      code: 'ENOENT',
    });
  });
});

it('a defragmented region shares its bytes with the snapshots that show them', async () => {
  world = new InlineWorld({ ...UNPACED, scatteredChunks: 4 });
  const ino = world.file('a');
  for (const [index, text] of ['ab', 'cd', 'ef', 'gh'].entries())
    world.writeChunk(ino, 2 * index, Buffer.from(text));
  const at = snapshot('s');
  world.write(ino, 8, '!');
  expect(await settle()).toBe(9);
  expect(world.pieces(ino)).toBe(1);
  expect((await world.read(ino, { at })).text).toBe('abcdefgh');
});

it("a clone's snapshot shows the same after a region of inherited chunks is defragmented", async () => {
  world = new InlineWorld({ ...UNPACED, scatteredChunks: 2 });
  const ino = world.file('a');
  for (const [index, text] of ['ab', 'cd'].entries())
    world.writeChunk(ino, 2 * index, Buffer.from(text));
  snapshot('s');
  internal(
    { op: 'clone-volume', name: 'c', from: ONE, snapshot: 's', quotaBytes: 0, quotaInodes: 0 },
    CLONE,
  );
  world.write(ino, 4, '!', CLONE);
  world.do({ op: 'create-snapshot', name: 'own' }, CLONE);
  await settle();
  expect(world.moves.map(({ op }) => op)).toEqual(['move-inline', 'repack']);
  expect((await world.read(ino, { volume: CLONE, at: 1 })).text).toBe('abcd!');
  expect((await world.read(ino)).text).toBe('abcd');
});

describe('a database under a schedule of snapshots', () => {
  const [PAGES, PAGE_BYTES, RUN_PAGES] = [96, 4, 12];

  it.each([
    { seed: 1, runsPerHour: 2, limits: {} },
    { seed: 2, runsPerHour: 10, limits: {} },
    { seed: 3, runsPerHour: 40, limits: {} },
    {
      seed: 4,
      runsPerHour: 10,
      limits: { pinnedBytesMax: 20_000, piecesPerChunk: 1, rangesPerPart: 2 },
    },
  ])(
    'takes at most twice its size, plus what they hold, and all read the same: %j',
    async ({ seed, runsPerHour, limits }) => {
      world = new InlineWorld({ ...UNPACED, ...limits });
      let random = seed;
      const below = (count: number): number => {
        random = (random * 48_271) % 2_147_483_647;
        return random % count;
      };
      const ino = world.file('table');
      const pages = Array.from({ length: PAGES }, () => '....');
      let written = 0;
      const write = (first: number, count: number): void => {
        for (let page = first; page < first + count; page++)
          pages[page] = (written++).toString(36).padStart(PAGE_BYTES);
        world.writeChunk(
          ino,
          first * PAGE_BYTES,
          Buffer.from(pages.slice(first, first + count).join('')),
        );
      };
      write(0, PAGES);
      const kept = new Map<number, { at: number; pages: string[] }>();
      for (let hour = 1; hour <= 20; hour++) {
        for (let run = 0; run < runsPerHour; run++)
          write(below(PAGES - RUN_PAGES), 1 + below(RUN_PAGES));
        kept.set(hour, { at: snapshot(`h${hour}`), pages: [...pages] });
        if (hour % 6 !== 4 && kept.delete(hour - 4))
          world.do({ op: 'remove-snapshot', name: `h${hour - 4}` });
        const stored = await settle();
        const held = new Set(kept.values().flatMap((one) => one.pages)).size - PAGES;
        expect(stored, `hour ${hour}`).toBeLessThanOrEqual((2 * PAGES + held) * PAGE_BYTES);
        for (const one of kept.values())
          expect((await world.read(ino, { at: one.at })).text).toBe(one.pages.join(''));
      }
    },
  );
});
