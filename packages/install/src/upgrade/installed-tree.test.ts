import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkOnlyShipped } from './installed-tree.ts';

it('refuses to replace a directory in which somebody keeps data, or a clone', () => {
  const tree = mkdtempSync(join(tmpdir(), 'holdfast-tree-'));
  onTestFinished(() => rmSync(tree, { recursive: true }));
  for (const name of ['bin', 'packages']) mkdirSync(join(tree, name));
  checkOnlyShipped(tree);
  mkdirSync(join(tree, 'data'));
  expect(() => checkOnlyShipped(tree)).toThrow('not part of Holdfast: data;');
  mkdirSync(join(tree, '.git'));
  expect(() => checkOnlyShipped(tree)).toThrow('is a clone');
});
