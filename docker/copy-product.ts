/**
 * Makes the tree that is shipped: the built programs in lib/, the files that they read, and the few packages with native code.
 * Of those, layout and symbolic links stay as they are, so that their modules resolve as in the workspace.
 * usage: node docker/copy-product.ts TARGET [--own-node] [--packages FOLDER]
 * With --own-node the copy has the workspace's Node.js, also where there is another one that would do.
 * With --packages it is for another processor: FOLDER is a copy of the workspace that was installed for that one.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  globSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { THIS_BUILD } from '../packages/durable/src/this-build.ts';
import { bundle } from './bundle.ts';

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
}

const NODE_MAJOR_MIN = 26;

const root = realpathSync(dirname(import.meta.dirname));
const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'own-node': { type: 'boolean' }, packages: { type: 'string' } },
});
const [target] = positionals;
/** The workspace from which packages are taken. */
const installed = realpathSync(options.packages ?? root);
if (target === undefined) throw new Error('usage: copy-product.ts TARGET');
const DASHBOARD = join(root, 'packages/dashboard');
if (!existsSync(join(DASHBOARD, 'dist/index.html')))
  throw new Error('the dashboard is not built: npm run setup');
const copied = new Set<string>();

/** The place in the copy of what is installed at a path. */
function placeOf(path: string): string {
  return join(target ?? '', relative(installed, path));
}

/** Copies a package once, then everything that it depends on. */
function copyPackage(folder: string): void {
  if (copied.has(folder)) return;
  copied.add(folder);
  cpSync(folder, placeOf(folder), { recursive: true, verbatimSymlinks: true, filter: isRun });
  const { dependencies, optionalDependencies, peerDependencies } = manifestOf(folder);
  for (const name of Object.keys({
    ...peerDependencies,
    ...dependencies,
    ...optionalDependencies,
  })) {
    const found = findDependency(folder, name);
    // Optional ones are installed for this platform only, peers if someone wants them.
    if (found !== undefined) copyLink(found);
    else if (dependencies?.[name] !== undefined) {
      throw new Error(`${folder} needs ${name}, which is not installed: npm run setup`);
    }
  }
}

/** Copies a package that the programs import, and links it where they find it. `user` is a folder that depends on it. */
function addUnbundled(name: string, user: string): void {
  const found = findDependency(join(installed, relative(root, user)), name);
  if (found === undefined) throw new Error(`${name} is not installed: npm run setup`);
  const link = placeOf(join(installed, 'node_modules', name));
  mkdirSync(dirname(link), { recursive: true });
  symlinkSync(relative(dirname(link), placeOf(realpathSync(found))), link);
  copyPackage(realpathSync(found));
}

/** The licenses of the packages of which these modules are a part. Most of them ask to go wherever their code goes. */
function licensesOf(modules: readonly string[]): string {
  const folders = modules.flatMap(
    (path) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [],
  );
  const texts = [...new Set(folders)].sort().map((folder) => {
    const { name, version, license } = manifestOf(folder);
    const files = readdirSync(folder).filter((file) => /^(licen[sc]e|notice|copying)/i.test(file));
    const terms = files.map((file) => readFileSync(join(folder, file), 'utf8'));
    return [`${name} ${version} (${license})`, ...terms].join('\n\n');
  });
  return texts.join(`\n${'='.repeat(80)}\n`);
}

function manifestOf(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}

/** False for what only people, their tools or other systems read, and for the headers and manuals of Node itself. */
function isRun(path: string): boolean {
  if (/\.([cm]?ts|map)$|\/(README|CHANGELOG|HISTORY)\.md$/i.test(path)) return false;
  if (/\/prebuilds\/(darwin|win32|android)|\/node_modules\/[^/@]+\/(test|docs|deps)$/.test(path))
    return false;
  return !/\/node-linux-\w+\/(include|share|lib|.*\.md)$/.test(path);
}

/** Where Node's resolution finds a dependency: in node_modules beside the package or above it. */
function findDependency(folder: string, name: string): string | undefined {
  for (let place = folder; place.startsWith(installed); place = dirname(place)) {
    const candidate = join(place, 'node_modules', name);
    if (basename(place) !== 'node_modules' && existsSync(candidate)) return candidate;
  }
  return undefined;
}

/** Copies the link by which a dependency is found, and the package that it leads to. */
function copyLink(path: string): void {
  const place = placeOf(path);
  if (
    lstatSync(path).isSymbolicLink() &&
    lstatSync(place, { throwIfNoEntry: false }) === undefined
  ) {
    mkdirSync(dirname(place), { recursive: true });
    symlinkSync(readlinkSync(path), place);
  }
  copyPackage(realpathSync(path));
}

/** Whether the image has a Node.js without us that is new enough. */
function imageHasNode(): boolean {
  const { error, stdout } = spawnSync('node', ['--version'], { encoding: 'utf8' });
  return error === undefined && Number.parseInt(stdout.slice(1), 10) >= NODE_MAJOR_MIN;
}

/** Copies the workspace's Node.js, and this machine's libatomic if the copy is for this kind of processor. */
function addNode(): void {
  const name = readdirSync(join(installed, 'node_modules')).find((entry) =>
    entry.startsWith('node-linux-'),
  );
  if (name === undefined) throw new Error('no Node.js in node_modules: npm run setup');
  copyLink(join(installed, 'node_modules', name));
  const libraries = join(installed, 'node_modules/.lib');
  if (existsSync(libraries)) cpSync(libraries, placeOf(libraries), { recursive: true });
}

/** Spares each host the compiling at its first start. Node.js uses it on the same kind of processor only. */
function fillCompileCache(): void {
  const tree = realpathSync(target ?? '');
  const env = {
    PATH: process.env['PATH'],
    NODE_COMPILE_CACHE: join(tree, 'node_modules/.cache/compile'),
    NODE_COMPILE_CACHE_PORTABLE: '1',
  };
  execFileSync(join(tree, 'bin/holdfast-node'), [join(root, 'docker/load-modules.ts'), tree], {
    env,
  });
}

const OF_IMAGE = ['entrypoint', 'host-command', 'plugin', 'stack.yaml'].map(
  (name) => `docker/${name}`,
);
const READ_BY_PROGRAMS = globSync(['packages/dashboard/dist', 'packages/*/src/**/*.{proto,sh}'], {
  cwd: root,
});
for (const path of ['bin', 'LICENSE', 'package.json', ...OF_IMAGE, ...READ_BY_PROGRAMS]) {
  cpSync(join(root, path), join(target, path), { recursive: true });
}
writeFileSync(join(target, 'COMMIT'), `${THIS_BUILD.commit}\n`);
const { modules, unbundled } = await bundle(root, resolve(target, 'lib'));
for (const [name, user] of unbundled) addUnbundled(name, user);
writeFileSync(join(target, 'lib/LICENSES'), licensesOf(modules));
if (options['own-node'] || !imageHasNode()) addNode();
if (installed === root) fillCompileCache();
