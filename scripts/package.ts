/**
 * `npm run package`: what a host needs to run Holdfast, Node.js included, as one archive that unpacks to holdfast/.
 * docs/how-to/systemd.md shows how to install it.
 * usage: node scripts/package.ts [FILE]
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { checkOnlyShipped } from '../packages/host/src/upgrade/installed-tree.ts';

const ROOT = join(import.meta.dirname, '..');
const FILE = process.argv[2] ?? `holdfast-linux-${process.arch}.tar.gz`;

function run(program: string, ...args: string[]): void {
  const { status, error } = spawnSync(program, args, { cwd: ROOT, stdio: 'inherit' });
  if (status !== 0) throw error ?? new Error(`${program} ended with status ${status}`);
}

const scratch = mkdtempSync(join(tmpdir(), 'holdfast-package-'));
try {
  const tree = join(scratch, 'holdfast');
  run(process.execPath, 'docker/copy-product.ts', tree, '--own-node');
  for (const folder of ['packaging/systemd', 'docs'])
    cpSync(join(ROOT, folder), join(tree, folder), { recursive: true });
  // A build that does not know all of its own files would refuse every upgrade.
  checkOnlyShipped(tree);
  run('tar', '-C', scratch, '--owner=0', '--group=0', '-czf', resolve(ROOT, FILE), 'holdfast');
  console.log(FILE);
} finally {
  rmSync(scratch, { recursive: true, force: true });
}
