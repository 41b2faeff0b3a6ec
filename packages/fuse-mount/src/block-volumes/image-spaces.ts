/** Asks the file systems of block volumes how full they are. */
import { execFile } from 'node:child_process';
import type { ImageSpace } from '@holdfast/protocol';

/** Milliseconds for the answer. Finding a path may wait for the cluster. */
const ANSWER_MS = 2_000;
/** EXT4_SUPER_MAGIC. What was unmounted meanwhile shows the cluster's own figures. */
const EXT4 = 'ef53';

/**
 * The figures of df(1), by path. Paths that do not answer are left out. It runs stat(1), because the paths lead through this
 * process's own mount: killed in such a call, it would wait for its own answer for ever.
 */
export async function spacesAt(paths: readonly string[]): Promise<Map<string, ImageSpace>> {
  const spaces = new Map<string, ImageSpace>();
  if (paths.length === 0) return spaces;
  const { promise, resolve } = Promise.withResolvers<string>();
  const signal = AbortSignal.timeout(ANSWER_MS);
  const words = ['-f', '-c', '%t %S %b %f %a %n', '--', ...paths];
  execFile('stat', words, { signal, killSignal: 'SIGKILL' }, (_, output) => resolve(output));
  for (const line of (await promise).split('\n')) {
    const [type, ...fields] = line.split(' ');
    if (type !== EXT4) continue;
    const [unit = 0, blocks = 0, free = 0, available = 0] = fields.slice(0, 4).map(Number);
    const space = { totalBytes: (blocks - free + available) * unit, freeBytes: available * unit };
    spaces.set(fields.slice(4).join(' '), space);
  }
  return spaces;
}
