/** Reads the intent logs of a stopped peer. */
import { IntentDirectory } from './disk.ts';
import type { KeptLogs } from './intent-logs.ts';
import { IntentStore } from './store.ts';

/** Writes nothing. The directory is read at the first question, which may throw the disk's errors. */
export function readStoppedIntents(directory: string): Pick<KeptLogs, 'take'> {
  let store: IntentStore | undefined;
  return {
    take: async (id, from) => {
      store ??= new IntentStore({ disk: new IntentDirectory(directory) });
      return store.take(id, from);
    },
  };
}
