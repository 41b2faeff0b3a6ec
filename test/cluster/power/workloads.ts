/** The workloads whose power is cut at each flush, and flushes to take out of the code under them. */
import type { Workload } from './history.ts';

/** The text that makes a flush, in a file below packages/. */
export interface Flush {
  readonly file: string;
  readonly text: string;
}

/** Each is loaded late, so that its source can be changed first. */
export const WORKLOADS: Readonly<Record<string, { load(): Promise<Workload>; flush: Flush }>> = {
  'the intent log': {
    load: async () => (await import('./intent-log-workload.ts')).intentLog,
    // Its writes stay direct, so a plain loop device would keep them all.
    flush: { file: 'intent-log/src/disk.ts', text: ' | O_DSYNC' },
  },
  "Raft's log": {
    load: async () => (await import('./raft-log-workload.ts')).raftLog,
    flush: { file: 'consensus/src/log-disk.ts', text: ' | constants.O_DSYNC' },
  },
  'the chunk store': {
    load: async () => (await import('./chunk-store-workload.ts')).chunkStore,
    flush: { file: 'chunk-store/src/segment-writer.ts', text: 'await file.datasync();' },
  },
};
