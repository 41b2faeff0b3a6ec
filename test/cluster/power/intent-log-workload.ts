/** Sessions write to their intent logs, through new and reused segments and a restart. */
import { join } from 'node:path';
import { IntentDirectory } from '../../../packages/intent-log/src/disk.ts';
import { frameOf } from '../../../packages/intent-log/src/frame.ts';
import { IntentStore } from '../../../packages/intent-log/src/store.ts';
import type { IntentLogId, SessionId, ShardId } from '../../../packages/protocol/src/index.ts';
import { bytesFor, digestOf, type Facts, type History, type Workload } from './history.ts';

const SEGMENT_BYTES = 32 * 1024;

const idOf = (session: number): IntentLogId => ({
  shard: 1 as ShardId,
  session: String(session).padStart(16, '0') as SessionId,
  epoch: 1,
});

function openStore(directory: string): { store: IntentStore } & Disposable {
  const disk = new IntentDirectory(join(directory, 'intents'));
  const store = new IntentStore({ disk, segmentBytes: SEGMENT_BYTES });
  return { store, [Symbol.dispose]: () => disk.close() };
}

/** Begins a log. Returns the function that appends entries of these lengths, and may first settle all earlier ones. */
async function begin(store: IntentStore, history: History, session: number) {
  await history.change({ [`log ${session}`]: 'there' }, () => store.begin(idOf(session), 'owner'));
  const waiting: Facts[] = [];
  const take = store.attach(idOf(session), {
    durable: () => history.acknowledge(waiting.shift()!),
    refused() {
      throw new Error(`log ${session} was sealed`);
    },
  });
  const nameOf = (index: number): string => `entry ${index} of log ${session}`;
  let [next, settled] = [1, 1];
  return (lengths: readonly number[], { settles = false } = {}): void => {
    for (; settles && settled < next; settled++) history.allow({ [nameOf(settled)]: null });
    for (const length of lengths) {
      const intent = bytesFor(nameOf(next), length);
      waiting.push({ [nameOf(next)]: digestOf(intent) });
      history.allow(waiting.at(-1)!);
      take(frameOf({ index: next++, settled }, intent));
    }
  };
}

export const intentLog: Workload = {
  async run(directory, history) {
    {
      using first = openStore(directory);
      const busy = await begin(first.store, history, 1);
      const slow = await begin(first.store, history, 2);
      for (let round = 0; round < 10; round++) {
        busy([300, 4200, 700], { settles: round % 2 === 1 });
        if (round % 3 === 0) slow([900], { settles: true });
        first.store.flush();
      }
      busy([100], { settles: true });
      first.store.shrink();
    }
    using second = openStore(directory);
    const late = await begin(second.store, history, 3);
    for (const lengths of [[100], [2000, 100, 2000]]) {
      late(lengths);
      second.store.flush();
    }
  },

  async recover(directory) {
    using opened = openStore(directory);
    const { store } = opened;
    const found: Record<string, string> = {};
    for (const session of store.sessions.map(([, id]) => Number(id))) {
      found[`log ${session}`] = 'there';
      for (const { index, intent } of store.take(idOf(session), 1))
        found[`entry ${index} of log ${session}`] =
          intent.length > 0 ? digestOf(intent) : 'damaged';
    }
    store.begin(idOf(9), 'owner');
    return found;
  },
};
