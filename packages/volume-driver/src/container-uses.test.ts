import { expect, it, vi } from 'vitest';
import { ContainerUses } from './container-uses.ts';
import type { EngineClient } from './engine.ts';

const USE = { volume: 'db', name: 'postgres' };

it('asks the engine only after a Mount and once a minute, and keeps its answer while it is away', async () => {
  const containerUses = vi.fn<EngineClient['containerUses']>().mockResolvedValue([]);
  const mounts = { volumes: [] as string[], changes: 0 };
  let nowMs = 0;
  const uses = new ContainerUses({ containerUses }, mounts, () => nowMs);
  const after = async (ms: number): Promise<unknown> => {
    nowMs += ms;
    return [await uses.list(), containerUses.mock.calls.length];
  };
  expect(await after(0)).toEqual([[], 0]);
  Object.assign(mounts, { volumes: ['db'], changes: 1 });
  expect(await after(100_000)).toEqual([[], 1]);
  containerUses.mockResolvedValue([USE]);
  expect(await after(5_000)).toEqual([[USE], 2]);
  expect(await after(30_000)).toEqual([[USE], 2]);
  containerUses.mockRejectedValue(new Error('away'));
  expect(await after(31_000)).toEqual([[USE], 3]);
  Object.assign(mounts, { volumes: [], changes: 2 });
  expect(await after(0)).toEqual([[], 3]);
});
