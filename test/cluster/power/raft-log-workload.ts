/** Groups vote, append, replace entries, compact and go, through several segments and a restart. */

import { join } from 'node:path';
import { openLog } from '../../../packages/consensus/src/second-log.ts';
import type { Wal } from '../../../packages/consensus/src/wal.ts';
import { makeDirectory } from '../../../packages/durable/src/files.ts';
import { bytesFor, digestOf, type History, type Workload } from './history.ts';

const membership = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [] };
const [BUSY, IDLE, DROPPED] = [1, 2, 3];

async function open(root: string, isOnlyCopy: boolean): Promise<Wal> {
  const directory = join(root, 'wal');
  await makeDirectory(directory);
  return openLog({
    directory,
    segmentBytes: 32 * 1024,
    isOnlyCopy: () => isOnlyCopy,
    onMended() {},
    onFatal() {},
  });
}

const entryName = (group: number, index: number): string => `entry ${index} of group ${group}`;

/** The steps of a workload on an open log. */
class Steps {
  readonly wal: Wal;
  readonly #history: History;

  constructor(wal: Wal, history: History) {
    this.wal = wal;
    this.#history = history;
  }

  create(group: number): Promise<void> {
    const facts = { [`vote of group ${group}`]: '0 in term 0' };
    return this.#history.change(facts, () => this.wal.create(group, membership));
  }

  drop(group: number): Promise<void> {
    return this.#history.change({ [`vote of group ${group}`]: null }, () => this.wal.drop(group));
  }

  vote(group: number, term: number, vote: number): Promise<void> {
    return this.#history.change({ [`vote of group ${group}`]: `${vote} in term ${term}` }, () =>
      this.wal.append({ group, hardState: { term, vote, commit: 0 }, mustSync: true }),
    );
  }

  /** Appends entries of these lengths, in the place of the last `replaced` ones. */
  append(group: number, lengths: readonly number[], replaced = 0): Promise<void> {
    const log = this.wal.groups.get(group)!;
    const { term } = log.hardState;
    const first = log.lastIndex() + 1 - replaced;
    const facts: Record<string, string | null> = {};
    for (let index = first; index <= log.lastIndex(); index++)
      facts[entryName(group, index)] = null;
    const entries = lengths.map((length, at) => {
      const name = entryName(group, first + at);
      const data = bytesFor(`${name} in term ${term}`, length);
      facts[name] = digestOf(data);
      return { index: first + at, term, kind: 'normal', data } as const;
    });
    return this.#history.change(facts, () => this.wal.append({ group, entries, mustSync: true }));
  }

  /** Keeps the last entry. */
  compact(group: number): void {
    const log = this.wal.groups.get(group)!;
    const index = log.lastIndex() - 1;
    for (let at = log.firstIndex(); at <= index; at++)
      this.#history.allow({ [entryName(group, at)]: null });
    this.wal.compact(group, { index, term: Number(log.term(index)), membership });
  }
}

/** `isOnlyCopy`: the log keeps a second copy. */
export const raftLog = (isOnlyCopy: boolean): Workload => ({
  async run(directory, history) {
    const first = new Steps(await open(directory, isOnlyCopy), history);
    await Promise.all([BUSY, IDLE, DROPPED].map((group) => first.create(group)));
    await Promise.all([first.vote(BUSY, 1, 1), first.vote(IDLE, 1, 2)]);
    await Promise.all([first.append(BUSY, [100, 9000]), first.append(IDLE, [700, 50])]);
    await first.append(BUSY, [3000, 3000, 3000]);
    await first.vote(BUSY, 2, 3);
    await first.append(BUSY, [6000], 2);
    await first.drop(DROPPED);
    for (let round = 0; round < 3; round++) {
      await first.append(BUSY, [12_000, 200]);
      first.compact(BUSY);
    }
    await first.wal.abandon();
    const second = new Steps(await open(directory, isOnlyCopy), history);
    await second.append(IDLE, [600]);
    await second.append(BUSY, [20_000]);
    await second.wal.close();
  },

  async recover(directory) {
    const wal = await open(directory, isOnlyCopy);
    try {
      const found: Record<string, string> = {};
      for (const [group, log] of wal.groups) {
        found[`vote of group ${group}`] = `${log.hardState.vote} in term ${log.hardState.term}`;
        for (const { index, data } of log.writtenEntries())
          found[entryName(group, index)] = digestOf(data);
      }
      await wal.create(9, membership);
      return found;
    } finally {
      await wal.close();
    }
  },
});
