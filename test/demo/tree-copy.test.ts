import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { copyTree, listFiles, verifyTree } from './tree-copy.ts';

it('compares with what was copied, however the source changes before and after', async () => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-copy-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [source, target] = [join(root, 'include'), join(root, 'copy')];
  mkdirSync(source);
  for (const name of ['changed', 'removed']) writeFileSync(join(source, name), 'old');
  const files = await listFiles(root, ['include']);
  writeFileSync(join(source, 'changed'), 'new');
  rmSync(join(source, 'removed'));
  const manifest = await copyTree(root, target, files, 2, () => {});
  rmSync(source, { recursive: true });
  expect(await verifyTree(target, manifest, () => {})).toEqual([]);

  writeFileSync(join(target, 'include/changed'), 'damaged');
  expect(await verifyTree(target, manifest, () => {})).toHaveLength(1);
});
