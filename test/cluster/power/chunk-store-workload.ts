/** Chunks are written, deleted and moved by compaction, through several segments and a restart. */
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { ChunkStore } from '../../../packages/chunk-store/src/store.ts';
import type { ChunkId } from '../../../packages/protocol/src/index.ts';
import { bytesFor, digestOf, type Workload } from './history.ts';

const idOf = (number: number): ChunkId => String(number).padStart(32, '0') as ChunkId;
const nameOf = (chunk: ChunkId): string => `chunk ${Number(chunk)}`;

function openStore(directory: string, onDamage = (_: object): void => {}): Promise<ChunkStore> {
  return ChunkStore.open(join(directory, 'chunks'), {
    registry: new Registry(),
    segmentBytes: 64 * 1024,
    checkpointBytes: 48 * 1024,
    reserveBytes: 0,
    retentionMs: 0,
    onDamage,
  });
}

export const chunkStore: Workload = {
  async run(directory, history) {
    let store = await openStore(directory);
    let next = 1;
    const write = (...lengths: number[]) =>
      Promise.all(
        lengths.map((length) => {
          const chunk = idOf(next++);
          const bytes = bytesFor(chunk, length);
          const facts = { [nameOf(chunk)]: digestOf(bytes) };
          return history.change(facts, () => store.write(chunk, bytes));
        }),
      );
    const remove = (...numbers: number[]) => {
      const chunks = numbers.map(idOf);
      const facts = Object.fromEntries(chunks.map((chunk) => [nameOf(chunk), null]));
      return history.change(facts, () => store.delete(chunks));
    };
    await write(20_000);
    await write(100, 600, 100);
    await write(100, 100, 100);
    await write(9000, 15_000);
    await write(30_000, 5000);
    await remove(1, 3, 9);
    while (await store.compact());
    await write(300, 300);
    await store.close();
    store = await openStore(directory);
    await write(100, 5000, 100);
    await remove(2);
    await store.close();
  },

  async recover(directory) {
    const found: Record<string, string> = {};
    const store = await openStore(directory, (fields) => {
      found['damage'] = JSON.stringify(fields);
    });
    try {
      for (const { chunk, length } of (await store.list('all', '', 100)).chunks)
        found[nameOf(chunk)] = digestOf((await store.read(chunk, 0, length)).bytes);
      await store.write(idOf(99), bytesFor('more', 100));
      return found;
    } finally {
      await store.close();
    }
  },
};
