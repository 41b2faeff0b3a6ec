/**
 * Loads all that was built of a copy of Holdfast. That shows that nothing is missing, and puts it into Node.js's compile cache.
 * usage: NODE_COMPILE_CACHE=… node docker/load-modules.ts TREE
 */
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

const tree = process.argv[2] ?? '.';
const urlsOf = (pattern: string): string[] =>
  globSync(pattern, { cwd: tree }).map((path) => pathToFileURL(resolve(tree, path)).href);
for (const url of urlsOf('lib/*.part.js')) await import(url);

// Programs are compiled, and not run: a module before them throws.
const source = ['data:text/javascript,throw null', ...urlsOf('lib/*.js')]
  .map((url) => `import ${JSON.stringify(url)};`)
  .join('');
await import(`data:text/javascript,${encodeURIComponent(source)}`).catch((error: unknown) => {
  if (error !== null) throw error;
});
