/**
 * The note of a holder: a process that has a mount's descriptors during an upgrade, so that the connection outlives its keeper.
 * The file `holder` in the state directory has one line, `VERSION PID DEVICE MEMORY`, which keeper.sh reads too. One build
 * writes it and another reads it, in both directions, so all builds must keep to version 1.
 */
import { readFileSync, readlinkSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** A process and its descriptors of a mount. */
export interface MountDescriptors {
  readonly pid: number;
  /** Of /dev/fuse. */
  readonly device: number;
  /** Of the keeper's tmpfs, if the state directory is on a disk. */
  readonly memory: number | undefined;
}

/** The descriptor as which a keeper, its helper and its daemon have /dev/fuse. */
export const KEPT_DEVICE = 3;

/** Whether a process lives, and has /dev/fuse as this descriptor. */
export function holdsDevice(pid: number | undefined, descriptor = KEPT_DEVICE): boolean {
  if (pid === undefined) return false;
  try {
    // It is /fuse when the container that opened it is gone.
    return /^(\/dev)?\/fuse$/.test(readlinkSync(`/proc/${pid}/fd/${descriptor}`));
  } catch {
    return false;
  }
}

function noteIn(stateDirectory: string): string {
  return join(stateDirectory, 'holder');
}

/** The holder of a mount, if one lives. */
export function holderOf(stateDirectory: string): MountDescriptors | undefined {
  try {
    const line = readFileSync(noteIn(stateDirectory), 'utf8');
    const [, pid, device, memory] = /^1 (\d+) (\d+) (\d+|-)\n$/.exec(line) ?? [];
    if (pid === undefined || !holdsDevice(Number(pid), Number(device))) return undefined;
    return {
      pid: Number(pid),
      device: Number(device),
      memory: memory === '-' ? undefined : Number(memory),
    };
  } catch {
    return undefined; // there is no note
  }
}

/** Names the holder of a mount, in place of any other. From now on its keeper does not unmount. */
export function noteHolder(
  stateDirectory: string,
  { pid, device, memory }: MountDescriptors,
): void {
  const path = noteIn(stateDirectory);
  writeFileSync(`${path}.new`, `1 ${pid} ${device} ${memory ?? '-'}\n`, { mode: 0o600 });
  renameSync(`${path}.new`, path);
}

/** Removes the note if it names this process. */
export function forgetHolder(stateDirectory: string, pid: number): void {
  if (holderOf(stateDirectory)?.pid === pid) rmSync(noteIn(stateDirectory), { force: true });
}
