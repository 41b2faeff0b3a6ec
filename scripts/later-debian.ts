// Programs of Debian's later releases, unpacked into .tools/debian. Nothing is installed, and apt's own sources stay as they are.
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { OwnApt, output } from './own-apt.ts';

const FOLDER = join(import.meta.dirname, '..', '.tools', 'debian');
const KEYRING = '/usr/share/keyrings/debian-archive-keyring.gpg';
/** Debian 14 is not released, and its versions still move. So `npm test` takes nothing of it. */
const SUITES = { 13: 'trixie', 14: 'forky' } as const;

type Release = keyof typeof SUITES;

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

/** Apt with a release's list of packages, from the first mirror that has it with Debian's signature. */
function aptOf(release: Release, folder: string): OwnApt {
  const [suite, sources] = [SUITES[release], join(folder, 'sources.list')];
  const apt = new OwnApt(folder, [
    `Dir::Etc::SourceList "${sources}";`,
    'Dir::Etc::SourceParts "/dev/null";',
    `APT::Default-Release "${suite}";`,
    'Acquire::Retries "5";',
    // Its own user could not enter the folder.
    'APT::Sandbox::User "root";',
  ]);
  for (const mirror of machineMirrors()) {
    writeFileSync(sources, `deb [signed-by=${KEYRING}] ${mirror} ${suite} main\n`);
    try {
      apt.get('update', '--error-on=any');
      return apt;
    } catch {
      console.error(`[holdfast] ${mirror} did not give the packages of ${suite}`);
    }
  }
  throw new Error(
    `no mirror in this machine's apt sources has Debian ${release}; if a key is missing, upgrade debian-archive-keyring`,
  );
}

/**
 * The folder into which `fill` has unpacked packages of a release, now or earlier. Several processes may ask at once.
 * Delete it to get newer versions. Throws when the packages cannot be had.
 */
export function unpackedFrom(
  release: Release,
  name: string,
  fill: (apt: OwnApt, folder: string) => void,
): string {
  const folder = join(FOLDER, `${release}-${name}`);
  if (existsSync(folder)) return folder;
  console.error(`[holdfast] unpacking ${name} of Debian ${release} into .tools/debian`);
  mkdirSync(FOLDER, { recursive: true });
  const work = mkdtempSync(join(FOLDER, 'unpack-'));
  try {
    fill(aptOf(release, work), join(work, 'files'));
    renameSync(join(work, 'files'), folder);
  } catch (error) {
    if (!existsSync(folder)) throw error;
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return folder;
}

/** The folder with the restic of a release. It runs on Debian 12. */
export function resticOf(release: Release): string {
  const files = unpackedFrom(release, 'restic', (apt, folder) => apt.unpack(['restic'], folder));
  return join(files, 'usr/bin');
}
