/** Runs a script on another kernel. QEMU emulates the processor, so it needs no KVM, and is some ten times slower. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { output } from '../../scripts/own-apt.ts';
import type { Kernel } from './debian.ts';

const MACHINES = {
  amd64: { qemu: ['qemu-system-x86_64', '-cpu', 'Westmere'], console: 'ttyS0' },
  // The first processor of QEMU's with pages of all three sizes.
  arm64: { qemu: ['qemu-system-aarch64', '-M', 'virt', '-cpu', 'cortex-a76'], console: 'ttyAMA0' },
} as const;

/** What a machine has and does. */
export interface Guest {
  readonly kernel: Kernel;
  /** The folder that it sees as its root. It cannot change that. */
  readonly root: string;
  /** The folder of which its disk, /var/tmp, has a copy. Files are read far faster there. */
  readonly files: string;
  /** For bash, as root. It ends at the first command that fails. */
  readonly script: string;
  /** The device at the other end of its eth0. Without one it has only a loopback. */
  readonly tap?: string;
}

/** Boots the machine and shows what it prints. Resolves when it is off, to whether the script has succeeded. */
export async function runGuest({ kernel, root, files, script, tap }: Guest): Promise<boolean> {
  const disk = `${files}.disk`;
  writeFileSync(join(files, 'script'), script);
  output('mkfs.ext4', ['-q', '-d', files, disk, '20G']);
  const { qemu, console: terminal } = MACHINES[kernel.architecture];
  const [program, ...model] = qemu;
  const network = `tap,ifname=${tap},script=no,downscript=no,model=virtio-net-pci`;
  const args = [
    model,
    ['-accel', 'tcg,thread=multi', '-smp', '2', '-m', '4G', '-no-reboot'],
    ['-nodefaults', '-display', 'none', '-serial', 'stdio'],
    ['-kernel', kernel.image, '-initrd', kernel.initrd],
    ['-append', `console=${terminal} quiet panic=-1 mitigations=off`],
    ['-drive', `file=${disk},if=virtio,format=raw,cache=unsafe`],
    [
      '-virtfs',
      `local,path=${root},mount_tag=root,security_model=none,readonly=on,multidevs=remap`,
    ],
    ['-nic', tap === undefined ? 'none' : network, '-global', 'virtio-net-pci.romfile='],
  ].flat();
  try {
    const machine = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    await once(machine, 'spawn');
    let hasSucceeded = false;
    for await (const line of createInterface({ input: machine.stdout })) {
      console.log(line);
      if (line.endsWith('the script has ended with 0')) hasSucceeded = true;
    }
    return hasSucceeded;
  } finally {
    rmSync(disk);
  }
}
