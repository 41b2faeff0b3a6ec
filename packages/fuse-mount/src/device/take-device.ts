/** Gets a mount's connection from another process. Opening /proc/PID/fd/N would make a new one, which has no mount. */
import { closeSync, openSync } from 'node:fs';
import { getSystemErrorName } from 'node:util';
import { duplicateAs, duplicateFrom } from '@holdfast/linux/descriptors';
import { HoldfastError } from '@holdfast/protocol';
import type { MountDescriptors } from '../restart/holder.ts';

/** A descriptor of the /dev/fuse that a process has open. Throws FORBIDDEN when the kernel refuses. */
export function takeDevice({ pid, device }: MountDescriptors): number {
  // Stays open. At the exit the kernel then closes the device before it ends the namespace, whose last unmount may wait for a daemon.
  openSync('/proc/self/ns/mnt', 'r');
  return checked(pid, duplicateFrom(pid, device));
}

/** The same as standard input, for the program that replaces this one: Node.js lets no descriptor above 2 pass. */
export function takeDeviceAsInput(from: MountDescriptors): void {
  const device = takeDevice(from);
  checked(from.pid, duplicateAs(device, 0));
  closeSync(device);
}

function checked(pid: number, result: number): number {
  if (result >= 0) return result;
  throw new HoldfastError(
    'FORBIDDEN',
    `cannot take /dev/fuse from process ${pid} (${getSystemErrorName(result)}); that needs Linux 5.6, root with CAP_SYS_PTRACE, and kernel.yama.ptrace_scope below 3`,
  );
}
