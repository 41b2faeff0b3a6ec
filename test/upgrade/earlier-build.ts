/** The build from which the long test upgrades. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../lab/processes.ts';

/** A commit of main, in full, of this feature level or the one before. After a release, this becomes that release's commit. */
export const EARLIER_COMMIT = '6a6f13f6aca7def524df0bad6325fce341b648c2';

const ROOT = join(import.meta.dirname, '../..');

/** Unpacks that commit into a folder, and installs its dependencies. Throws when this clone lacks the commit. */
export async function checkOutEarlier(tree: string): Promise<void> {
  const git = (...args: string[]): ReturnType<typeof run> =>
    run(['git', ...args], { cwd: ROOT, check: false });
  const found = await git('cat-file', '-e', `${EARLIER_COMMIT}^{commit}`);
  if (found.status !== 0) {
    const isShallow = (await git('rev-parse', '--is-shallow-repository')).stdout === 'true\n';
    const advice = isShallow
      ? "this clone is shallow: run 'git fetch --unshallow'"
      : `git does not find it (${found.stderr.trim()}): run the test in a full clone`;
    throw new Error(`the upgrade begins with commit ${EARLIER_COMMIT}, but ${advice}`);
  }
  mkdirSync(tree);
  const unpack = 'git archive "$0" | tar -C "$1" -x';
  await run(['bash', '-o', 'pipefail', '-c', unpack, EARLIER_COMMIT, tree], { cwd: ROOT });
  await run(['npm', 'run', 'setup'], { cwd: tree, timeoutMs: 600_000 });
}
