/**
 * `npm run package`: what a host needs to run Holdfast, Node.js included, as one archive that unpacks to holdfast/.
 * docs/how-to/systemd.md shows how to install it.
 * usage: node scripts/package.ts [--arch x64|arm64] [FILE]
 */
import { spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { checkOnlyShipped } from '../packages/install/src/upgrade/installed-tree.ts';

const ROOT = join(import.meta.dirname, '..');
const PNPM = join(ROOT, '.tools/pnpm/node_modules/.bin/pnpm');
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { arch: { type: 'string', default: process.arch } },
});
if (values.arch !== 'x64' && values.arch !== 'arm64') throw new Error('--arch is x64 or arm64');
const FILE = positionals[0] ?? `holdfast-linux-${values.arch}.tar.gz`;

function run(program: string, ...args: string[]): void {
  const { status, error } = spawnSync(program, args, { cwd: ROOT, stdio: 'inherit' });
  if (status !== 0) throw error ?? new Error(`${program} ended with status ${status}`);
}

/** Installs the locked packages for the other processor in a new folder. All of them come with their native code built. */
function installForeign(folder: string): void {
  const manifests = ['package.json', 'pnpm-*.yaml', '{packages/*,test}/package.json'];
  for (const path of globSync(manifests, { cwd: ROOT }))
    cpSync(join(ROOT, path), join(folder, path));
  run(PNPM, 'install', '--dir', folder, '--prod', '--frozen-lockfile', `--cpu=${values.arch}`);
}

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-package-'));
try {
  const tree = join(scratch, 'holdfast');
  const packages = values.arch === process.arch ? ROOT : join(scratch, 'packages');
  if (packages !== ROOT) installForeign(packages);
  run(process.execPath, 'docker/copy-product.ts', tree, '--own-node', '--packages', packages);
  for (const folder of ['packaging/systemd', 'docs'])
    cpSync(join(ROOT, folder), join(tree, folder), { recursive: true });
  // A build that does not know all of its own files would refuse every upgrade.
  checkOnlyShipped(tree);
  run('tar', '-C', scratch, '--owner=0', '--group=0', '-czf', resolve(ROOT, FILE), 'holdfast');
  console.log(FILE);
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
