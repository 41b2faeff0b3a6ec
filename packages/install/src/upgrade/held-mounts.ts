/** Holds the mounts of `holdfast run` while that is replaced, so that programs wait instead of losing their open files. */
import { existsSync, lstatSync, openSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  forgetHolder,
  holderOf,
  type MountDescriptors,
  noteHolder,
} from '@holdfast/fuse-mount/holder';
import { STATE_FILE } from '@holdfast/fuse-mount/restart';
import { daemonPid, keeperPid } from '@holdfast/host/mounts/mount-point';
import { mountsDirectory } from '@holdfast/host/mounts/mount-target';
import { SUPERVISOR_VARIABLE } from '@holdfast/host/stop-signal';

/** The descriptors that a keeper and its daemon have (keeper.sh). */
const DEVICE = 3;
const MEMORY = 4;

/** The mounts that this process holds, until it ends. */
export class HeldMounts {
  readonly stateDirectories: readonly string[];

  private constructor(stateDirectories: readonly string[]) {
    this.stateDirectories = stateDirectories;
  }

  /** Takes the descriptors of each mount, also from an earlier holder. Throws FORBIDDEN when the kernel refuses. */
  static async take(): Promise<HeldMounts> {
    const { takeDevice } = await import('@holdfast/fuse-mount/take-device');
    const held = stateDirectories().filter((directory) => {
      const owner = supervisedOwnerOf(directory) ?? holderOf(directory);
      if (owner === undefined) return false;
      const memory =
        owner.memory === undefined
          ? undefined
          : openSync(`/proc/${owner.pid}/fd/${owner.memory}`, 'r');
      noteHolder(directory, { pid: process.pid, device: takeDevice(owner), memory });
      return true;
    });
    return new HeldMounts(held);
  }

  /** Whether another holder has taken over all of them, or they were unmounted. */
  get areGone(): boolean {
    const isOurs = (directory: string): boolean => holderOf(directory)?.pid === process.pid;
    return this.stateDirectories.length > 0 && !this.stateDirectories.some(isOurs);
  }

  /** From now on a keeper that is stopped unmounts again. */
  release(): void {
    for (const directory of this.stateDirectories) forgetHolder(directory, process.pid);
  }
}

/** The state directories of the mounts that any process holds. */
export function heldStateDirectories(): string[] {
  return stateDirectories().filter((directory) => holderOf(directory) !== undefined);
}

function stateDirectories(): string[] {
  const parent = mountsDirectory();
  return existsSync(parent) ? readdirSync(parent).map((name) => join(parent, name)) : [];
}

/** The keeper or daemon of a mount that has served programs. A mount that was made by hand would find no next keeper. */
function supervisedOwnerOf(stateDirectory: string): MountDescriptors | undefined {
  const pid = keeperPid({ stateDirectory }) ?? daemonPid({ stateDirectory });
  if (pid === undefined || !existsSync(join(stateDirectory, STATE_FILE.init))) return undefined;
  const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
  if (!variables.some((one) => one.startsWith(`${SUPERVISOR_VARIABLE}=`))) return undefined;
  const memory = lstatSync(join(stateDirectory, 'memory'), { throwIfNoEntry: false });
  return { pid, device: DEVICE, memory: memory?.isSymbolicLink() === true ? MEMORY : undefined };
}
