/** Ends what a hook has started. Neither Docker nor Kubernetes has a call for that. */
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { containerOf, processIds } from '../container-mounts.ts';

/** Milliseconds between two rounds, and the rounds that spare parents. */
const ROUND_MS = 50;
const GENTLE_ROUNDS = 20;

/**
 * Kills the processes of containers that have `variable` (NAME=VALUE) in their environment. Children go first, so that their
 * parents reap them: PostgreSQL, as a container's first process, takes a killed orphan for a crash of its own.
 */
export async function endProcesses(variable: string): Promise<void> {
  for (let round = 0; round < 2 * GENTLE_ROUNDS; round++) {
    const parentOf = await processesWith(variable);
    if (parentOf.size === 0) return;
    const spared = new Set(round < GENTLE_ROUNDS ? parentOf.values() : []);
    for (const pid of parentOf.keys()) {
      try {
        if (!spared.has(pid)) process.kill(Number(pid), 'SIGKILL');
      } catch {
        // It has ended by itself.
      }
    }
    await sleep(ROUND_MS);
  }
}

/** The id of each, and that of its parent. */
async function processesWith(variable: string): Promise<Map<string, string | undefined>> {
  const read = (pid: string, file: string): Promise<string> =>
    readFile(`/proc/${pid}/${file}`, 'latin1').catch(() => '');
  const found = new Map<string, string | undefined>();
  for (const pid of processIds().filter((one) => containerOf(one) !== undefined))
    if ((await read(pid, 'environ')).split('\0').includes(variable))
      found.set(pid, /^PPid:\s*(\d+)/m.exec(await read(pid, 'status'))?.[1]);
  return found;
}
