// Runs the Docker tests against a current Docker Engine: `npm run test:docker:current [-- VITEST-ARGUMENTS]`.
// Debian 12 has only Engine 20.10, so the programs of a later Debian are unpacked into .tools/. Nothing is installed.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import process from 'node:process';
import { OwnApt, output } from './own-apt.ts';

/** Debian 14. Its versions still move, so they are checked and not pinned. */
const SUITE = 'forky';
const ENGINE_MAJOR_MIN = 28;
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';

/** The programs that are taken from each package. The suite's runc needs a newer glibc, so the machine's is used. */
const PROGRAMS: Readonly<Record<string, readonly string[]>> = {
  'docker.io': ['usr/sbin/dockerd', 'usr/sbin/docker-proxy'],
  'docker-cli': ['usr/bin/docker'],
  'docker-compose': ['usr/libexec/docker/cli-plugins/docker-compose'],
  containerd: ['usr/bin/containerd', 'usr/bin/containerd-shim-runc-v2'],
};

const root = join(import.meta.dirname, '..');
const engineFolder = join(root, '.tools', 'docker');
const aptFolder = join(root, '.tools', 'apt');
const aptSources = join(aptFolder, 'sources.list');
const apt = new OwnApt(aptFolder, [
  `Dir::Etc::SourceList "${aptSources}";`,
  'Dir::Etc::SourceParts "/dev/null";',
  `APT::Default-Release "${SUITE}";`,
]);
/** Lists the package files that the programs came from. */
const stamp = join(engineFolder, 'packages.txt');

function say(line: string): void {
  console.log(`[holdfast] ${line}`);
}

/** The archives from which this machine gets the main packages of its own release. */
function machineMirrors(): string[] {
  const codename = /^VERSION_CODENAME="?(\w+)/m.exec(readFileSync('/etc/os-release', 'utf8'))?.[1];
  const releases = [codename, 'stable', 'oldstable'];
  const format = ['--format', '$(RELEASE) $(REPO_URI)'];
  const only = ['Identifier: Packages', 'Component: main'];
  const targets = output('apt-get', ['indextargets', '--no-release-info', ...format, ...only])
    .split('\n')
    .map((line) => line.split(' '));
  const mirrors = releases.flatMap((wanted) =>
    targets.flatMap(([release, uri]) => (release === wanted && uri !== undefined ? [uri] : [])),
  );
  return [...new Set(mirrors)];
}

/** Reads the suite's list of packages from the first mirror that has it with Debian's signature. */
function updateLists(): void {
  for (const mirror of machineMirrors()) {
    writeFileSync(aptSources, `deb [signed-by=${KEYRING}] ${mirror} ${SUITE} main\n`);
    try {
      apt.get('update', '--error-on=any');
      return;
    } catch {
      say(`${mirror} did not give the packages of ${SUITE}`);
    }
  }
  throw new Error(
    `no mirror in this machine's apt sources has Debian ${SUITE}; if a key is missing, upgrade debian-archive-keyring`,
  );
}

/** Downloads and unpacks the packages, unless the programs of these versions are there already. */
function unpackPrograms(): void {
  const packages = Object.keys(PROGRAMS);
  // Each line is: 'URI' FILE BYTES HASH
  const files = apt.get('download', '--print-uris', ...packages).replaceAll(/^\S+ /gm, '');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === files) return;
  say(`unpacking ${packages.join(', ')} of Debian ${SUITE} into .tools/docker`);
  const work = mkdtempSync(join(aptFolder, 'unpack-'));
  try {
    apt.unpack(packages, work);
    rmSync(engineFolder, { recursive: true, force: true });
    mkdirSync(engineFolder);
    for (const path of Object.values(PROGRAMS).flat())
      renameSync(join(work, path), join(engineFolder, basename(path)));
    writeFileSync(stamp, files);
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
}

/** Prints the versions, which also shows that the programs run on this machine. */
function checkVersions(): void {
  const versionOf = (name: string): string =>
    output(join(engineFolder, name), ['--version']).trim();
  for (const name of ['dockerd', 'docker', 'docker-compose', 'containerd'])
    say(`${name}: ${versionOf(name)}`);
  const major = Number(/version (\d+)\./.exec(versionOf('dockerd'))?.[1] ?? 0);
  if (major < ENGINE_MAJOR_MIN)
    throw new Error(`Debian ${SUITE} has Engine ${major}, not ${ENGINE_MAJOR_MIN} or later`);
}

try {
  updateLists();
  unpackPrograms();
  checkVersions();
} catch (error) {
  const reason = error instanceof Error ? error.message : String(error);
  console.error(`[holdfast] could not get a current Docker Engine: ${reason}`);
  console.error("[holdfast] to test an engine of your own: 'LAB_ENGINE=FOLDER pnpm test:docker'");
  process.exit(1);
}

// Vitest takes the place of this process, so it gets the signals and gives the exit status.
const vitest = join(root, 'node_modules', '.bin', 'vitest');
process.execve?.(vitest, [vitest, 'run', '--project', 'docker', ...process.argv.slice(2)], {
  ...process.env,
  LAB_ENGINE: engineFolder,
});
