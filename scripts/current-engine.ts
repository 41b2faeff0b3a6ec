// Runs the Docker tests against a current Docker Engine: `npm run test:docker:current [-- VITEST-ARGUMENTS]`.
// Debian 12 has only Engine 20.10, so the programs of a later Debian are unpacked into .tools/. Nothing is installed.
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import process from 'node:process';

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
const aptConfiguration = join(aptFolder, 'apt.conf');
const aptSources = join(aptFolder, 'sources.list');
/** Lists the package files that the programs came from. */
const stamp = join(engineFolder, 'packages.txt');

function say(line: string): void {
  console.log(`[holdfast] ${line}`);
}

/** The standard output of a program. Throws when it fails; its standard error is shown. */
function output(program: string, args: readonly string[], cwd = root): string {
  return execFileSync(program, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 2] });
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

/** Gives apt sources, lists and a cache of its own. It keeps the machine's proxies, but runs none of its hooks. */
function configureApt(): void {
  mkdirSync(join(aptFolder, 'lists', 'partial'), { recursive: true });
  const settings = [
    `Dir::Etc::SourceList "${aptSources}";`,
    'Dir::Etc::SourceParts "/dev/null";',
    'Dir::Etc::Preferences "/dev/null";',
    'Dir::Etc::PreferencesParts "/dev/null";',
    `Dir::State::Lists "${join(aptFolder, 'lists')}";`,
    'Dir::State::Status "/dev/null";',
    `Dir::Cache "${aptFolder}";`,
    `APT::Default-Release "${SUITE}";`,
    '#clear APT::Update;',
  ];
  writeFileSync(aptConfiguration, `${settings.join('\n')}\n`);
}

function apt(args: readonly string[], cwd = aptFolder): string {
  return output('apt-get', ['-c', aptConfiguration, '-qq', ...args], cwd);
}

/** Reads the suite's list of packages from the first mirror that has it with Debian's signature. */
function updateLists(): void {
  for (const mirror of machineMirrors()) {
    writeFileSync(aptSources, `deb [signed-by=${KEYRING}] ${mirror} ${SUITE} main\n`);
    try {
      apt(['update', '--error-on=any']);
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
  const files = apt(['download', '--print-uris', ...packages]).replaceAll(/^\S+ /gm, '');
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === files) return;
  say(`unpacking ${packages.join(', ')} of Debian ${SUITE} into .tools/docker`);
  const work = mkdtempSync(join(aptFolder, 'unpack-'));
  try {
    apt(['download', ...packages], work);
    for (const file of readdirSync(work)) output('dpkg-deb', ['-x', file, '.'], work);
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
  configureApt();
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
