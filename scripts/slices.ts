/** Deals the files with long tests out into slices, of which CI runs one for each commit. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const ROOT = join(import.meta.dirname, '..');

/** One for each of the files that start a lab, which take longest. */
export const SLICES = longFiles().filter(startsLab).length;

function startsLab(file: string): boolean {
  return /^test\/(docker|kubernetes)\//.test(file);
}

function git(...args: string[]): string {
  return execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' }).trim();
}

/** Whether the text of a test file gives the tag `long` to a test, or to all. */
export function hasLongTests(text: string): boolean {
  return /@module-tag long|\btags:[^}]*'long'/.test(text);
}

/** The files of a slice, which is counted from 1. Files of one folder go into different slices. */
export function filesOfSlice(slice: number, files: readonly string[]): string[] {
  const labsFirst = files.toSorted().sort((a, b) => Number(startsLab(b)) - Number(startsLab(a)));
  return labsFirst.filter((_, index) => index % SLICES === slice - 1);
}

/** The test files that have long tests, from the root of the tree. */
export function longFiles(): string[] {
  return git('ls-files', '*.test.ts', ':!scripts')
    .split('\n')
    .filter((file) => hasLongTests(readFileSync(join(ROOT, file), 'utf8')));
}

/** The slice of the commit that is checked out. It follows from its files, so a rebase or a new message keeps it. */
export function sliceOfCommit(): number {
  return (Number.parseInt(git('rev-parse', 'HEAD^{tree}').slice(0, 8), 16) % SLICES) + 1;
}
