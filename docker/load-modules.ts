/**
 * Loads every module of a copy of Holdfast, so that Node.js has them in its compile cache.
 * usage: NODE_COMPILE_CACHE=… node docker/load-modules.ts TREE
 */
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

const tree = process.argv[2] ?? '.';
const modules = globSync('packages/*/src/**/*.ts', { cwd: tree });
const isProgram = (path: string): boolean => path.endsWith('main.ts');
for (const path of modules.filter((one) => !isProgram(one))) await import(resolve(tree, path));

// Programs are compiled, and not run: a module before them throws. For a single file that is not in the cache, Node.js
// would load its whole compiler of TypeScript.
const programs = modules.filter(isProgram).map((path) => pathToFileURL(resolve(tree, path)).href);
const source = ['data:text/javascript,throw null', ...programs]
  .map((url) => `import ${JSON.stringify(url)};`)
  .join('');
await import(`data:text/javascript,${encodeURIComponent(source)}`).catch((error: unknown) => {
  if (error !== null) throw error;
});
