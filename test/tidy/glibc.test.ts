import koffi from 'koffi';
import { expect, it } from 'vitest';
import { filesBelow } from './tree.ts';

/** The oldest that Node.js runs on: that of Debian 10 and RHEL 8. */
const MINOR_MAX = 28;

/** The names of the symbol versions up to that one. On x64, the first is 2.2.5. */
const VERSIONS = ['2.2.5', '2.3.2', '2.3.3', '2.3.4']
  .concat(Array.from({ length: MINOR_MAX + 1 }, (_, minor) => `2.${minor}`))
  .map((version) => `GLIBC_${version}`);

const dlvsym = koffi
  .load(null)
  .func('void *dlvsym(void *handle, const char *name, const char *version)');

function isOldEnough(name: string): boolean {
  return VERSIONS.some((version) => dlvsym(null, name, version) !== null);
}

it(`the functions of the C library that Holdfast calls are in glibc 2.${MINOR_MAX}`, () => {
  const names = filesBelow(['packages'], ['.ts'])
    .filter(({ path }) => !path.endsWith('.test.ts'))
    .flatMap(({ text }) => [...text.matchAll(/\.func\(\s*'(?:[^'(]*[ *])?(\w+)['(]/g)])
    .map(([, name]) => name as string);
  expect(names).toContain('renameat2');
  expect(isOldEnough('mknod')).toBe(false);
  expect(names.filter((name) => !isOldEnough(name))).toEqual([]);
});
