import { freedChunks, planReclaim } from '@holdfast/metadata';
import { INTERNAL_SESSION, type VolumeNumber } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { expect, it, onTestFinished, vi } from 'vitest';
import { InlineWorld } from '../inline/testing/world.ts';
import { Housekeeping } from './housekeeping.ts';

it('reclaims while the collection of chunks waits for a peer', async () => {
  const world = new InlineWorld();
  const ino = world.file('a');
  for (let region = 0; region < 200; region++)
    world.writeChunk(ino, region * 2 ** 20, Buffer.from('x'));
  world.writeChunk(ino, 0, Buffer.from('y'));
  world.do({ op: 'set-attributes', ino, size: 1 });
  const answer = Promise.withResolvers<ReadonlySet<number>>();
  const housekeeping = new Housekeeping({
    workers: new Workers(),
    state: world.state,
    propose: async (operation) =>
      world.apply(world.command(operation, 0 as VolumeNumber, INTERNAL_SESSION)),
    confirm: () => answer.promise,
    returnChunks: async () => {},
    deleteChunks: async () => [],
    onRefusal: () => {},
    nowNs: () => 2n ** 62n,
  });
  housekeeping.start();
  await world.until(async () => (await planReclaim(world.state, 1)) === undefined);
  expect((await world.read(ino)).text).toBe('y');
  answer.resolve(new Set());
  await housekeeping.stop();
});

it('deletes a file of many pieces in short steps, and loses none to a refused one', async () => {
  const world = new InlineWorld();
  const ino = world.file('a');
  for (let piece = 0; piece < 3_000; piece++)
    world.writeChunk(ino, 2 ** 30 + piece * 2 ** 14, Buffer.from('x'));
  world.do({ op: 'set-attributes', ino, size: 1 });
  const freed: number[] = [];
  let tries = 0;
  const housekeeping = new Housekeeping({
    workers: new Workers(),
    state: world.state,
    propose: async (operation) => {
      if (++tries === 2) return { ok: false, code: 'ESTALE' };
      const result = world.apply(world.command(operation, 0 as VolumeNumber, INTERNAL_SESSION));
      freed.push((await freedChunks(world.state, 0, 5_000)).length);
      return result;
    },
    onRefusal: () => {},
    confirm: async () => new Set(),
    returnChunks: async () => {},
    deleteChunks: async () => [],
    nowNs: () => 0n,
    idleMs: 1,
  });
  housekeeping.start();
  await world.until(async () => (await planReclaim(world.state, 1)) === undefined);
  await housekeeping.stop();
  expect(freed[0]).toBeLessThan(1_500);
  expect(freed.at(-1)).toBe(3_000);
});

it('tells once that the shard refuses to reclaim, and keeps trying', async () => {
  const world = new InlineWorld();
  const ino = world.file('a');
  world.writeChunk(ino, 200 * 2 ** 20, Buffer.from('x'));
  world.do({ op: 'set-attributes', ino, size: 1 });
  const told: string[] = [];
  let tries = 0;
  const housekeeping = new Housekeeping({
    workers: new Workers(),
    state: world.state,
    propose: async (operation) =>
      ++tries <= 3
        ? { ok: false, code: 'ESTALE' }
        : world.apply(world.command(operation, 0 as VolumeNumber, INTERNAL_SESSION)),
    onRefusal: ({ code }) => told.push(code),
    confirm: async () => new Set(),
    returnChunks: async () => {},
    deleteChunks: async () => [],
    nowNs: () => 0n,
    idleMs: 1,
  });
  housekeeping.start();
  await world.until(async () => (await planReclaim(world.state, 1)) === undefined);
  await housekeeping.stop();
  expect(told).toEqual(['ESTALE']);
});

it('deletes new chunks without going through those of an absent peer, and these when it is back', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const world = new InlineWorld();
  const ino = world.file('a');
  const overwrite = (): unknown => world.writeChunk(ino, 0, Buffer.from('x'));
  for (let count = 0; count <= 1000; count++) overwrite();
  const told: string[] = [];
  let isAway = true;
  const housekeeping = new Housekeeping({
    workers: new Workers(),
    state: world.state,
    propose: async (operation) =>
      world.apply(world.command(operation, 0 as VolumeNumber, INTERNAL_SESSION)),
    onRefusal: () => {},
    confirm: async (freed) => new Set(freed.map(({ place }) => place)),
    returnChunks: async () => {},
    deleteChunks: async (chunks) => {
      told.push(...chunks);
      return isAway ? [] : chunks;
    },
    nowNs: () => 2n ** 62n,
  });
  housekeeping.start();
  await vi.advanceTimersByTimeAsync(1_000);
  overwrite();
  await vi.advanceTimersByTimeAsync(2_500);
  expect(new Set(told).size).toBe(1001);
  expect(told.length).toBeLessThan(1300);
  isAway = false;
  await vi.advanceTimersByTimeAsync(5_000);
  expect(await freedChunks(world.state, 0, 1)).toEqual([]);
  await housekeeping.stop();
});
