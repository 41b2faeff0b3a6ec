/** The only peer of a shard changes its state, keeps a second copy, installs another state, and restarts. */
import { join } from 'node:path';
import type { ShardId } from '../../../packages/protocol/src/index.ts';
import { LevelState } from '../../../packages/state-store/src/level-state.ts';
import { LevelStore } from '../../../packages/state-store/src/level-store.ts';
import { type Pair, packPairs } from '../../../packages/state-store/src/state-stream.ts';
import { bytesFor, digestOf, type Workload } from './history.ts';

const KEYS = ['a', 'b', 'c'].map((key) => Buffer.from(key));

/** Each entry changes all records, so that a mixture of two states shows. */
const recordsAt = (index: number): Pair[] =>
  KEYS.map((key) => [key, bytesFor(`${key.toString()}${index}`, 3000)]);

function factOf(index: number, values: readonly Uint8Array[]): Record<string, string> {
  return index === 0 && values.length === 0
    ? {}
    : { 'the state': `${digestOf(Buffer.concat(values))} at ${index}` };
}

const expectedAt = (index: number) =>
  factOf(
    index,
    recordsAt(index).map(([, value]) => value),
  );

async function openState(directory: string, onDamage = (_: string): void => {}) {
  const store = await LevelStore.open(join(directory, 'state'), {
    isOnlyCopy: () => true,
    onDamage,
  });
  const state = await LevelState.open(store, 1 as ShardId);
  await state.inspect(async () => {});
  return { store, state, [Symbol.asyncDispose]: () => store.close() };
}

function apply(state: LevelState, index: number): Promise<number> {
  for (const [key, value] of recordsAt(index)) state.put(key, value);
  state.setApplied(index);
  return state.flushed();
}

async function* streamAt(index: number): AsyncGenerator<Pair> {
  yield* recordsAt(index);
}

export const stateStore: Workload = {
  async run(directory, history) {
    for (const first of [1, 11]) {
      await using opened = await openState(directory);
      const { store, state } = opened;
      await history.change(expectedAt(first), () => apply(state, first));
      await store.giveMemoryBack();
      await history.change(expectedAt(first + 5), () =>
        state.install(first + 5, packPairs(streamAt(first + 5))),
      );
    }
  },

  async recover(directory) {
    const found: Record<string, string> = {};
    await using opened = await openState(directory, (problem) => {
      found['damage'] = problem;
    });
    const { state } = opened;
    const fact = factOf(
      state.applied,
      KEYS.flatMap((key) => state.get(key) ?? []),
    );
    await apply(state, 99);
    return { ...found, ...fact };
  },
};
