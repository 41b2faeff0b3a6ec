/** A real tree of source files that every checkout has without a network: some libraries that Holdfast uses. */
import { cpSync, mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Some 900 files together. */
const LIBRARIES = ['fastify', 'libp2p', 'prom-client', 'yaml'];
const INSTALLED = join(import.meta.dirname, '../../packages/node/node_modules');

/** Makes the tree, a folder for each library, for as long as it is used. What is put beside it is removed with it. */
export async function withSourceTree<T>(
  use: (tree: string, files: number) => Promise<T>,
): Promise<T> {
  const scratch = mkdtempSync('/tmp/holdfast-bench-');
  try {
    const tree = join(scratch, 'tree');
    const how = { recursive: true, filter: (path: string) => basename(path) !== 'node_modules' };
    for (const name of LIBRARIES)
      cpSync(realpathSync(join(INSTALLED, name)), join(tree, basename(name)), how);
    const entries = readdirSync(tree, { recursive: true, withFileTypes: true });
    return await use(tree, entries.filter((entry) => entry.isFile()).length);
  } finally {
    rmSync(scratch, { recursive: true });
  }
}
