/**
 * Loads every module of a copy of Holdfast, so that Node.js has them in its compile cache.
 * usage: NODE_COMPILE_CACHE=… node docker/load-modules.ts TREE
 */
import { globSync } from 'node:fs';
import { resolve } from 'node:path';

const tree = process.argv[2] ?? '.';
const modules = globSync('packages/*/src/**/*.ts', { cwd: tree });
for (const path of modules.filter((one) => !one.endsWith('main.ts'))) {
  await import(resolve(tree, path));
}
