/** `pnpm kernels`: the shipped archive on Debian's kernels, with control groups version 2. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { installPrograms } from '../../scripts/debian-packages.ts';
import { output } from '../../scripts/own-apt.ts';
import { shellWord } from '../lab/processes.ts';
import { debianKernel, debianRoot } from './debian.ts';
import { runGuest } from './virtual-machine.ts';

const ROOT = join(import.meta.dirname, '../..');
/** The files that have tests with the tag. To look into all others would take an emulated processor an hour. */
const FILES = [
  'test/posix/bare-kernel.test.ts',
  'test/cluster/coherence.test.ts',
  'test/cluster/mapped-files.test.ts',
  'test/cluster/attach.test.ts',
  'test/cluster/block-volume-data.test.ts',
];

const KERNELS = ['6.1', '6.12', 'arm64'];
const USAGE = `usage: pnpm kernels [${KERNELS.join('|')} ...] [--file FILE] [-t NAME]
6.1 and 6.12 run the tests with the tag 'kernel', in about 25 minutes each; --file and -t choose among them.
arm64 joins two x64 peers, mounts, attaches and backs up. Without a name, all three run.`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    test: { type: 'string', short: 't' },
    file: { type: 'string', multiple: true },
    help: { type: 'boolean' },
  },
});
if (values.help || positionals.some((name) => !KERNELS.includes(name))) {
  console.log(USAGE);
  process.exit(values.help ? 0 : 2);
}
const scratch = mkdtempSync('/var/tmp/holdfast-kernels-');

function refuse(sentence: string): never {
  throw new Error(sentence);
}

/** A new folder with the unpacked archive, as `holdfast`. */
function unpackedArchive(name: string, arch: 'x64' | 'arm64'): string {
  const [archive, files] = [join(scratch, `${name}.tar.gz`), join(scratch, name)];
  output(process.execPath, [join(ROOT, 'scripts/package.ts'), '--arch', arch, archive]);
  mkdirSync(files);
  output('tar', ['-C', files, '-xf', archive]);
  return files;
}

function onX64(series: string): Promise<boolean> {
  const vitest = [
    process.execPath,
    'node_modules/vitest/vitest.mjs',
    'run',
    '--project=cluster',
    '--tags-filter=kernel',
    '--reporter=verbose',
    '--no-file-parallelism',
    ...(values.test === undefined ? [] : ['-t', values.test]),
    ...(values.file ?? FILES),
  ];
  return runGuest({
    kernel: debianKernel(series, 'amd64', 'amd64'),
    root: '/',
    files: unpackedArchive(series, 'x64'),
    script: `cd ${shellWord(ROOT)}; uname -r
      NO_COLOR=1 TEST_LAUNCHER=/var/tmp/holdfast/bin/holdfast ${vitest.map(shellWord).join(' ')}`,
  });
}

function onArm64(): boolean {
  const guest = {
    kernel: debianKernel('6.12', 'arm64', 'arm64-16k'),
    root: debianRoot('arm64'),
    files: unpackedArchive('arm64', 'arm64'),
  };
  // In a network of its own, so that nothing is added to the machine's.
  const program = [process.execPath, join(import.meta.dirname, 'arm64.main.ts')];
  const args = ['--net', ...program, JSON.stringify(guest)];
  return spawnSync('unshare', args, { stdio: 'inherit' }).status === 0;
}

try {
  installPrograms(
    { 'qemu-system-x86': 'qemu-system-x86_64', 'qemu-system-arm': 'qemu-system-aarch64' },
    { why: 'the tests boot other kernels', say: console.log, refuse },
  );
  const verdicts = new Map<string, boolean>();
  for (const name of positionals.length > 0 ? positionals : KERNELS)
    verdicts.set(name, name === 'arm64' ? onArm64() : await onX64(name));
  for (const [name, isGreen] of verdicts) console.log(`${name}: ${isGreen ? 'ok' : 'red'}`);
  process.exitCode = [...verdicts.values()].every(Boolean) ? 0 : 1;
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
