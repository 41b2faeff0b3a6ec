/** The workloads whose power is cut at each flush, and flushes to take out of the code under them. */
import type { Workload } from './history.ts';

/** A flush in a file below packages/: a regular expression for the text without which it is not made. */
export interface Flush {
  readonly file: string;
  readonly text: string;
}

interface Entry {
  /** It is loaded late, so that its source can be changed first. */
  load(): Promise<Workload>;
  readonly flush: Flush;
  readonly tags?: 'long';
}

const RAFT_FLUSH = { file: 'consensus/src/log-disk.ts', text: /\| constants.O_DSYNC/.source };

export const WORKLOADS: Readonly<Record<string, Entry>> = {
  'the intent log': {
    load: async () => (await import('./intent-log-workload.ts')).intentLog,
    // Its writes stay direct, so a plain loop device would keep them all.
    flush: { file: 'intent-log/src/disk.ts', text: /\| O_DSYNC/.source },
  },
  "Raft's log": {
    load: async () => (await import('./raft-log-workload.ts')).raftLog(false),
    flush: RAFT_FLUSH,
  },
  'the chunk store': {
    load: async () => (await import('./chunk-store-workload.ts')).chunkStore,
    flush: { file: 'chunk-store/src/segment-writer.ts', text: /await file.datasync\(\);/.source },
  },
  "the only peer's log": {
    load: async () => (await import('./raft-log-workload.ts')).raftLog(true),
    flush: RAFT_FLUSH,
    tags: 'long',
  },
  "the only peer's metadata": {
    load: async () => (await import('./state-store-workload.ts')).stateStore,
    flush: {
      file: 'state-store/src/level-store.ts',
      text: /(?<=encode\(head\)\)), \{ sync: true \}/.source,
    },
    tags: 'long',
  },
};
