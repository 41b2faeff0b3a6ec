// The Debian packages a task needs, and their installation without starting a single service.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

type Programs = Readonly<Record<string, string>>;

/** How an installation speaks to the user. */
interface Voice {
  readonly say: (line: string) => void;
  /** Ends the program with one sentence. */
  readonly refuse: (sentence: string) => never;
}

/**
 * Package → a program it brings. The program decides, so that another source of the same thing
 * (docker-ce, a PostgreSQL of one's own) is accepted. `*` stands for a version directory.
 */
const PROGRAMS = {
  acl: 'setfacl',
  attr: 'setfattr',
  'busybox-static': 'busybox',
  bzip2: 'bzip2',
  chromium: 'chromium',
  'containernetworking-plugins': '/usr/*/cni/bridge',
  curl: 'curl',
  'docker-compose': 'docker-compose',
  'docker-registry': 'docker-registry',
  'docker.io': 'dockerd',
  e2fsprogs: 'mkfs.ext4',
  ebtables: 'ebtables',
  fio: 'fio',
  fuse3: 'fusermount3',
  git: 'git',
  'glusterfs-client': 'glusterfs',
  'glusterfs-server': 'glusterd',
  'inotify-tools': 'inotifywait',
  iproute2: 'ip',
  iptables: 'iptables',
  kmod: 'modprobe',
  'libarchive-tools': 'bsdtar',
  libisal2: '/usr/lib/*/libisal.so.2',
  'linux-libc-dev': '/usr/include/*/fuse.h',
  mount: 'mount',
  nginx: 'nginx',
  openssl: 'openssl',
  'p7zip-full': '7z',
  postgresql: '/usr/lib/postgresql/*/bin/initdb',
  procps: 'ps',
  python3: 'python3',
  'python3-bsddb3': '/usr/lib/*/dist-packages/bsddb3',
  'python3-lmdb': '/usr/lib/*/dist-packages/lmdb',
  'redis-tools': 'redis-check-rdb',
  restic: 'restic',
  rsync: 'rsync',
  samba: 'smbd',
  'samba-vfs-modules': '/usr/lib/*/samba/vfs/fruit.so',
  shellcheck: 'shellcheck',
  smbclient: 'smbclient',
  sqlite3: 'sqlite3',
  strace: 'strace',
  tar: 'tar',
  unzip: 'unzip',
  'util-linux': 'nsenter',
  'xz-utils': 'xz',
  zip: 'zip',
  zstd: 'zstd',
} satisfies Programs;

/** What for, shown to the user before anything is installed. */
const LISTS = {
  demo: {
    why: 'the demo mounts and lists processes',
    programs: { mount: PROGRAMS.mount, procps: PROGRAMS.procps },
  },
  test: {
    why: 'the tests build hosts with a Docker Engine each and run real applications on the mount',
    programs: PROGRAMS,
  },
};

const SYSTEM_DIRECTORIES = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'];
const POLICY = '/usr/sbin/policy-rc.d';

function isPresent(program: string): boolean {
  const star = program.indexOf('/*/');
  if (star >= 0) {
    const base = program.slice(0, star);
    const below = program.slice(star + 3);
    return (
      existsSync(base) && readdirSync(base).some((name) => existsSync(join(base, name, below)))
    );
  }
  const directories = [...SYSTEM_DIRECTORIES, ...(process.env['PATH'] ?? '').split(delimiter)];
  return directories.some((directory) => existsSync(join(directory, program)));
}

/** The packages whose program is not on this machine. */
function missingOf(programs: Programs): string[] {
  return Object.entries(programs).flatMap(([name, program]) => (isPresent(program) ? [] : [name]));
}

/** Installs what is missing for the demo or the tests. */
export function installDebianPackages(list: keyof typeof LISTS, voice: Voice): void {
  const { why, programs } = LISTS[list];
  installPrograms(programs, { why, ...voice });
}

/** Installs the packages whose program is missing (package → a program it brings); `why` is told before. */
export function installPrograms(
  programs: Programs,
  { why, say, refuse }: Voice & { readonly why: string },
): void {
  const missing = missingOf(programs);
  if (missing.length === 0) return;
  const names = missing.join(' ');
  if (!isPresent('apt-get'))
    refuse(`these programs are missing and there is no apt-get to bring them: install ${names}.`);
  say(`installing Debian packages (${why}; no service is started): ${names}`);

  const undo = holdServicesBack();
  try {
    apt(['update', '-q'], refuse);
    apt(['install', '-q', '-y', '--no-install-recommends', ...missing], refuse);
  } finally {
    undo();
  }
  const still = missingOf(programs);
  if (still.length > 0) refuse(`still missing after the installation: ${still.join(' ')}.`);
}

/** Keeps maintainer scripts from starting services while apt works; gives what puts it back. */
function holdServicesBack(): () => void {
  let isOurs = !existsSync(POLICY);
  if (isOurs) writeFileSync(POLICY, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  const undo = (): void => {
    if (isOurs) rmSync(POLICY, { force: true });
    isOurs = false;
  };
  // refuse() ends the process without unwinding: the guard must not outlive it.
  process.on('exit', undo);
  // Ctrl-C reaches apt as well; without this it would end us before the line above.
  process.on('SIGINT', () => {});
  return undo;
}

function apt(args: readonly string[], refuse: Voice['refuse']): void {
  const { status } = spawnSync('apt-get', args, {
    // Both to standard error: standard output may be a result that goes into a file.
    stdio: ['ignore', 2, 2],
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive', LC_ALL: 'C.UTF-8' },
  });
  if (status !== 0)
    refuse(`\`apt-get ${args[0]}\` failed: check the network and /etc/apt, then run this again.`);
}
