import { planReclaim } from '@holdfast/metadata';
import { INTERNAL_SESSION, type VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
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
    state: world.state,
    propose: async (operation) =>
      world.apply(world.command(operation, 0 as VolumeNumber, INTERNAL_SESSION)),
    confirm: () => answer.promise,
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

it('tells once that the shard refuses to reclaim, and keeps trying', async () => {
  const world = new InlineWorld();
  const ino = world.file('a');
  world.writeChunk(ino, 200 * 2 ** 20, Buffer.from('x'));
  world.do({ op: 'set-attributes', ino, size: 1 });
  const told: string[] = [];
  let tries = 0;
  const housekeeping = new Housekeeping({
    state: world.state,
    propose: async (operation) =>
      ++tries <= 3
        ? { ok: false, code: 'ESTALE' }
        : world.apply(world.command(operation, 0 as VolumeNumber, INTERNAL_SESSION)),
    onRefusal: ({ code }) => told.push(code),
    confirm: async () => new Set(),
    deleteChunks: async () => [],
    nowNs: () => 0n,
    idleMs: 1,
  });
  housekeeping.start();
  await world.until(async () => (await planReclaim(world.state, 1)) === undefined);
  await housekeeping.stop();
  expect(told).toEqual(['ESTALE']);
});
