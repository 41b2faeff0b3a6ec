// Brings a fresh Debian to the point where a task runs, then runs it: `node bootstrap.mjs TASK`.
// Plain JavaScript without dependencies, because it runs before anything is installed and must refuse an old Node.js in words.
import { spawn, spawnSync } from 'node:child_process';
import {
  accessSync,
  constants,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));

/** Written into .tools/, never system-wide; the lockfile was made by this version. */
const PNPM_VERSION = '12.32.0';
const NODE_MAJOR_MIN = 26;
const LIBATOMIC_NOTICE = `libatomic is part of GCC, under the GPL 3 with the GCC Runtime Library Exception.
This copy is that of the machine on which Holdfast was built. Source: https://gcc.gnu.org/git/gcc.git
`;

/** What each task runs under the Node.js of the lockfile, and what of the machine it needs first. */
const TASKS = {
  setup: { needs: [], run: [] },
  demo: { needs: ['root', 'fuse', 'demo-packages'], run: ['test/demo/main.ts'] },
  test: { needs: ['root', 'fuse', 'test-packages'], run: ['scripts/test.ts'] },
  'test:current': {
    needs: ['root', 'fuse', 'test-packages'],
    run: ['scripts/current-programs.ts'],
  },
  static: { needs: [], run: ['scripts/test.ts', 'typecheck', 'format', 'lint', 'knip'] },
  unit: { needs: [], run: ['scripts/test.ts', 'unit'] },
};

function say(line) {
  console.log(`[holdfast] ${line}`);
}

/** Ends with one sentence that names the way out. */
function refuse(sentence) {
  console.error(`[holdfast] ${sentence}`);
  process.exit(1);
}

function checkMachine(task, needs) {
  if (process.platform !== 'linux')
    refuse(`Holdfast runs on Linux only, this is ${process.platform}: use a Debian 12 host.`);
  if (process.arch !== 'x64' && process.arch !== 'arm64')
    refuse(`Holdfast needs an x64 or arm64 processor, this one is ${process.arch}.`);
  const major = Number(process.versions.node.split('.')[0]);
  if (major < NODE_MAJOR_MIN)
    refuse(
      `Node.js ${NODE_MAJOR_MIN} or newer is needed, this is ${process.version}: see https://nodejs.org/en/download.`,
    );
  if (needs.includes('root') && process.getuid?.() !== 0)
    refuse(`this task mounts file systems and needs root: run 'sudo npm run ${task}'.`);
  if (needs.includes('fuse')) checkFuse();
}

function checkFuse() {
  if (!existsSync('/dev/fuse')) spawnSync('modprobe', ['fuse']);
  try {
    accessSync('/dev/fuse', constants.R_OK | constants.W_OK);
  } catch {
    refuse(
      '/dev/fuse is missing or closed: load it with `modprobe fuse`; in a container, start it with --device /dev/fuse --cap-add SYS_ADMIN.',
    );
  }
}

/** Runs a command with its output shown; a failure ends the set-up with what was being done. */
function run(command, args, { why, env = process.env }) {
  const { status, error } = spawnSync(command, args, { cwd: root, stdio: 'inherit', env });
  if (error) refuse(`${why} failed: ${command} did not start (${error.message}).`);
  if (status !== 0) refuse(`${why} failed: \`${command} ${args.join(' ')}\` ended with ${status}.`);
}

/** The path of the pinned pnpm, installed if it is not there yet. */
function bringPnpm() {
  const home = join(root, '.tools', 'pnpm');
  const pnpm = join(home, 'node_modules', '.bin', 'pnpm');
  const manifest = join(home, 'node_modules', 'pnpm', 'package.json');
  const installed = existsSync(manifest) && JSON.parse(readFileSync(manifest, 'utf8')).version;
  if (installed !== PNPM_VERSION || spawnSync(pnpm, ['--version']).status !== 0) {
    say(`installing pnpm ${PNPM_VERSION} into .tools/: it reads the lockfile of the workspace`);
    const quiet = ['--no-save', '--no-package-lock', '--no-audit', '--no-fund', '--loglevel=error'];
    // The binary is put in place by pnpm's own install script, so scripts are allowed for this one.
    run(
      'npm',
      ['install', '--prefix', home, ...quiet, '--ignore-scripts=false', `pnpm@${PNPM_VERSION}`],
      {
        why: 'installing pnpm',
        env: { ...process.env, npm_config_update_notifier: 'false' },
      },
    );
  }
  return pnpm;
}

/** Installs the workspace exactly as locked; gives the path of the Node.js that came with it. */
function bringDependencies(pnpm) {
  say('installing dependencies as locked, with Node.js among them (node-linux-*)');
  run(pnpm, ['install', '--frozen-lockfile', '--prefer-offline', '--reporter=append-only'], {
    why: 'installing dependencies',
  });
  const node = join(root, 'node_modules', `node-linux-${process.arch}`, 'bin', 'node');
  if (!existsSync(node)) refuse(`${node} is missing: delete node_modules and run this again.`);
  return node;
}

/** Keeps a copy of the libatomic that this Node.js has loaded, for images and hosts without one: see bin/holdfast-node. */
function keepLibatomic(node) {
  const print =
    "process.report.getReport().sharedObjects.find((path) => path.endsWith('/libatomic.so.1'))";
  const { status, stdout, stderr } = spawnSync(node, ['-p', print], { encoding: 'utf8' });
  if (status !== 0)
    refuse(`${node} does not start: ${stderr.trim()}. On Debian, libatomic1 must be installed.`);
  const folder = join(root, 'node_modules', '.lib');
  mkdirSync(folder, { recursive: true });
  copyFileSync(stdout.trim(), join(folder, 'libatomic.so.1'));
  writeFileSync(join(folder, 'NOTICE'), LIBATOMIC_NOTICE);
}

/** The only part that is built: browsers cannot run the sources. */
function buildDashboard(node) {
  say('building the dashboard');
  const home = join(root, 'packages', 'dashboard');
  const vite = join(home, 'node_modules', 'vite', 'bin', 'vite.js');
  run(node, [vite, 'build', home, '--logLevel', 'warn'], { why: 'building the dashboard' });
}

const [taskName = '', ...rest] = process.argv.slice(2);
const task = Object.hasOwn(TASKS, taskName) ? TASKS[taskName] : undefined;
if (task === undefined)
  refuse(`unknown task '${taskName}': one of ${Object.keys(TASKS).join(', ')}.`);

checkMachine(taskName, task.needs);
const pnpm = bringPnpm();
const node = bringDependencies(pnpm);
keepLibatomic(node);
buildDashboard(node);
const { installDebianPackages } = await import('./debian-packages.ts');
for (const list of ['demo', 'test'])
  if (task.needs.includes(`${list}-packages`)) installDebianPackages(list, { say, refuse });

if (task.run.length === 0) {
  say('ready: bin/holdfast is the command, `npm run demo` shows it, `npm test` checks it');
} else {
  runTask(node, [join(root, task.run[0]), ...task.run.slice(1), ...rest]);
}

/** Hands over to the task: its output, its exit status, and every request to stop. */
function runTask(node, args) {
  const tools = [dirname(node), join(root, 'node_modules', '.bin'), dirname(pnpm)];
  const child = spawn(node, args, {
    cwd: root,
    stdio: 'inherit',
    env: { ...process.env, PATH: [...tools, process.env.PATH].join(':') },
  });
  // A terminal sends Ctrl-C to both; this one waits until the task has cleaned up.
  process.on('SIGINT', () => {});
  process.on('SIGTERM', () => child.kill('SIGTERM'));
  child.on('error', (error) => refuse(`the task did not start: ${error.message}.`));
  child.on('exit', (status) => process.exit(status ?? 1));
}
