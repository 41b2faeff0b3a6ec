/** The directories at which an orchestrator has a volume mounted for its containers. */
import { lstatSync, mkdirSync, rmdirSync, symlinkSync, unlinkSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { HoldfastError } from '@holdfast/protocol';
import { holdersOf } from './container-mounts.ts';
import { bind, mountAt, mountTable, unmountAll } from './mount-table.ts';
import type { ShownFolder } from './use-records.ts';

/** Milliseconds for killed processes to end, and between two looks. */
const ENDING_MS = 10_000;
const POLL_MS = 100;

/** What is mounted at a target; undefined when nothing is. */
export function shownAt(target: string): ShownFolder | undefined {
  const entry = mountAt(target);
  return entry && { device: entry.device, root: entry.root };
}

/**
 * Unmounts a target, and what its orchestrator has mounted from it, and leaves a symbolic link to itself in its place. An
 * orchestrator starts a killed container again without asking. That start then fails, instead of finding an empty directory.
 */
export async function closeTarget(target: string, subPaths: string | undefined): Promise<void> {
  const parts = mountTable().filter(({ mountPoint }) => mountPoint.startsWith(`${subPaths}/`));
  for (const { mountPoint } of subPaths === undefined ? [] : parts)
    await unmountAll(mountPoint, { isLazy: true });
  await unmountAll(target, { isLazy: true });
  if (lstatSync(target, { throwIfNoEntry: false })?.isDirectory() !== true) return;
  rmdirSync(target);
  symlinkSync(basename(target), target);
}

/** Makes a closed target an empty directory again. False, and nothing changes, when it is not closed. */
export function reopenTarget(target: string): boolean {
  if (mountAt(target) !== undefined) return false;
  if (lstatSync(target, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return false;
  unlinkSync(target);
  mkdirSync(target, { mode: 0o750 });
  return true;
}

/** Mounts a folder at a target, which may be closed. Throws as `bind`, and then leaves it as it was. */
export async function openTarget(
  folder: string,
  target: string,
  how: Parameters<typeof bind>[2],
): Promise<void> {
  const wasClosed = reopenTarget(target);
  const around = mountTable().findLast(({ mountPoint }) => isBelow(target, mountPoint));
  try {
    await bind(folder, target, how);
  } catch (error) {
    if (wasClosed) await closeTarget(target, undefined);
    throw error;
  }
  if (!wasClosed || around === undefined) return;
  // A container may have started in that moment, on the bare directory.
  const root = join(around.root, relative(around.mountPoint, target));
  await killHolders({ device: around.device, root }, [target]);
}

function isBelow(path: string, directory: string): boolean {
  return directory === '/' || path.startsWith(`${directory}/`);
}

/**
 * Kills the processes of all containers that have a folder mounted, and resolves to their number once they have ended. `places`
 * are where the host has or had it. Throws DEADLINE when one does not end.
 */
export async function killHolders(folder: ShownFolder, places: readonly string[]): Promise<number> {
  const killed = new Set<number>();
  const endsAtMs = performance.now() + ENDING_MS;
  for (;;) {
    const holders = holdersOf(folder, places);
    if (holders.length === 0) return killed.size;
    if (performance.now() > endsAtMs)
      throw new HoldfastError('DEADLINE', `process ${holders[0]} does not end`);
    for (const pid of holders) {
      killed.add(pid);
      try {
        process.kill(pid, 'SIGKILL');
      } catch {
        // It has just ended.
      }
    }
    await sleep(POLL_MS);
  }
}
