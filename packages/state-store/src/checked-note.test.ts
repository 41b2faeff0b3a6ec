import { mkdtempDisposable, readdir, rm, truncate, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ShardId } from '@holdfast/protocol';
import { Level } from 'level';
import { expect, it, onTestFinished, vi } from 'vitest';
import { LevelState } from './level-state.ts';
import { LevelStore } from './level-store.ts';

const HOUR_MS = 3_600_000;

/** Starts, applies an entry, and ends. Returns whether the start has read all records. */
async function run(path: string, end: 'close' | 'abandon' = 'close'): Promise<boolean> {
  const store = await LevelStore.open(path);
  const inspect = vi.spyOn(store, 'inspect');
  const state = await LevelState.open(store, 1 as ShardId);
  await state.verify();
  state.put(Buffer.from('key'), Buffer.from(`value ${state.applied}`));
  state.setApplied(state.applied + 1);
  await store.flush();
  await store[end]();
  return inspect.mock.calls.length > 0;
}

async function fileIn(path: string, ending: string): Promise<string> {
  return join(path, (await readdir(path)).find((name) => name.endsWith(ending))!);
}

const CHANGES: Record<string, (path: string) => Promise<unknown>> = {
  'a crash': (path) => run(path, 'abandon'),
  'a cut log': async (path) => truncate(await fileIn(path, '.log'), 10),
  'a lost log': async (path) => rm(await fileIn(path, '.log')),
  'a table of another time': async (path) => utimes(await fileIn(path, '.ldb'), 1, 1),
  'a damaged note': (path) => truncate(join(path, 'CHECKED'), 10),
  'a run of a build that knows no note': async (path) => {
    const level = new Level(path);
    await level.open();
    await level.close();
  },
};

it.each(Object.entries(CHANGES))('a start reads all records after %s', async (_, change) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'holdfast-checked-'));
  const { path } = directory;
  expect([await run(path), await run(path)]).toEqual([true, false]);
  await change(path);
  expect([await run(path), await run(path)]).toEqual([true, false]);
});

it('a check counts for six hours however often the peer starts, and not when the clock went back', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'holdfast-checked-'));
  vi.useFakeTimers({ toFake: ['Date'] });
  onTestFinished(() => void vi.useRealTimers());
  const reads: boolean[] = [];
  for (const hour of [10, 13, 15, 17, 18, 16]) {
    vi.setSystemTime(hour * HOUR_MS);
    reads.push(await run(directory.path));
  }
  expect(reads).toEqual([true, false, false, true, false, true]);
});
