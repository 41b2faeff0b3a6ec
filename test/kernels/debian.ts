/** Debian's kernels and programs for virtual machines, unpacked into .tools/kernels. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { OwnApt, output } from '../../scripts/own-apt.ts';

const FOLDER = join(import.meta.dirname, '../../.tools/kernels');
/** What init.sh and Holdfast need. They are loaded at the start, because the root has no modules of that kernel. */
const MODULES = [
  'virtio_pci',
  'virtio_blk',
  'virtio_net',
  '9pnet_virtio',
  '9p',
  'overlay',
  'crc32c_generic',
  'ext4',
  'fuse',
  'loop',
];
/** What a host without Docker needs for Holdfast. */
const PROGRAMS = [
  'bash',
  'dash',
  'coreutils',
  'sed',
  'grep',
  'mount',
  'util-linux',
  'e2fsprogs',
  'libstdc++6',
  'libatomic1',
];

/** As Debian calls them. */
export type Architecture = 'amd64' | 'arm64';

/** The files with which QEMU boots. */
export interface Kernel {
  readonly architecture: Architecture;
  readonly image: string;
  readonly initrd: string;
}

function aptFor(architecture: Architecture): OwnApt {
  const apt = new OwnApt(join(FOLDER, `apt-${architecture}`), [
    `APT::Architecture "${architecture}";`,
    '#clear APT::Architectures;',
    `APT::Architectures { "${architecture}"; };`,
  ]);
  apt.get('update');
  return apt;
}

/** The path of a folder that `fill` has filled, now or earlier. */
function kept(name: string, fill: (folder: string) => void): string {
  const folder = join(FOLDER, name);
  if (existsSync(folder)) return folder;
  console.log(`unpacking ${name} into .tools/kernels`);
  rmSync(`${folder}.part`, { recursive: true, force: true });
  fill(`${folder}.part`);
  renameSync(`${folder}.part`, folder);
  return folder;
}

/** Debian's latest kernel of a series such as '6.1'. `flavour` is the end of its package's name, such as 'arm64-16k'. */
export function debianKernel(series: string, architecture: Architecture, flavour: string): Kernel {
  const folder = kept(`linux-${series}-${flavour}`, (into) => {
    const apt = aptFor(architecture);
    const name = apt
      .search(`^linux-image-${series.replace('.', '\\.')}\\.[0-9]+[-+](deb)?[0-9]+-${flavour}$`)
      .at(-1);
    if (name === undefined) throw new Error(`apt's sources have no Linux ${series} for ${flavour}`);
    const [files, release] = [join(into, 'files'), name.replace('linux-image-', '')];
    apt.unpack([name, 'busybox-static'], files);
    renameSync(join(files, `boot/vmlinuz-${release}`), join(into, 'image'));
    gatherStart(files, release, join(into, 'start'));
    rmSync(files, { recursive: true });
  });
  const initrd = join(folder, 'initrd');
  cpSync(join(import.meta.dirname, 'init.sh'), join(folder, 'start/init'));
  const pack = 'chmod +x init && find . | busybox cpio -o -H newc >"$0" 2>/dev/null';
  execFileSync('sh', ['-c', pack, initrd], { cwd: join(folder, 'start') });
  return { architecture, image: join(folder, 'image'), initrd };
}

/** Puts busybox and the modules, numbered in the order of loading, into a new folder. */
function gatherStart(files: string, release: string, start: string): void {
  cpSync(join(files, 'bin/busybox'), join(start, 'bin/busybox'));
  if (!existsSync(join(files, 'lib'))) symlinkSync('usr/lib', join(files, 'lib'));
  output('depmod', ['-b', files, release]);
  const plan = output('modprobe', ['-d', files, '-S', release, '--show-depends', '-a', ...MODULES]);
  mkdirSync(join(start, 'modules'));
  for (const [index, path] of [...new Set(plan.match(/(?<=^insmod )\S+/gm))].entries()) {
    const copy = join(start, 'modules', `${100 + index}-${basename(path)}`);
    cpSync(path, copy);
    if (copy.endsWith('.xz')) output('xz', ['-d', copy]);
  }
}

/** A root file system with the programs that Holdfast runs. */
export function debianRoot(architecture: Architecture): string {
  return kept(`root-${architecture}`, (into) => {
    const apt = aptFor(architecture);
    apt.unpack(apt.withDependencies(PROGRAMS), into);
  });
}
