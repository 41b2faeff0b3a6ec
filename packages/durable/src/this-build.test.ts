import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { readBuild } from './this-build.ts';

let root: string;
let tree: string;

function git(...args: string[]): string {
  const who = ['-c', 'user.name=t', '-c', 'user.email=t@example.org'];
  return execFileSync('git', [...who, ...args], { cwd: tree, stdio: 'pipe' })
    .toString()
    .trim();
}

function commit(): string {
  git('add', '.');
  git('commit', '--allow-empty', '-m', 'one more');
  return git('rev-parse', 'HEAD');
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'holdfast-build-'));
  tree = join(root, 'tree');
  mkdirSync(tree);
  writeFileSync(join(tree, 'package.json'), '{ "version": "1.2.3" }');
  writeFileSync(join(tree, 'COMMIT'), '$Format:%H$\n');
});
afterEach(() => rmSync(root, { recursive: true }));

describe('the build of a tree', () => {
  it('has the commit that is checked out: on a branch, with packed refs, in a worktree and detached', () => {
    git('init');
    const first = commit();
    expect(readBuild(tree)).toMatchObject({ version: '1.2.3', commit: first });
    git('worktree', 'add', '../linked');
    git('pack-refs', '--all');
    expect(readBuild(tree).commit).toBe(first);
    const second = commit();
    expect(readBuild(tree).commit).toBe(second);
    expect(readBuild(join(root, 'linked')).commit).toBe(first);
    git('checkout', '--detach', first);
    expect(readBuild(tree).commit).toBe(first);
  });

  it('has the commit that packaging has filled in, and an unknown one without that and without git', () => {
    expect(readBuild(tree).commit).toBe('unknown');
    writeFileSync(join(tree, 'COMMIT'), `${'ab'.repeat(20)}\n`);
    expect(readBuild(tree).commit).toBe('ab'.repeat(20));
  });
});
