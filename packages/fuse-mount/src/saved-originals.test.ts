import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { NodeReference } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { saveOriginals, takeOriginals } from './saved-originals.ts';

it('hands originals over once, and never damaged ones', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-originals-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const node = { volume: 1, ino: 2 } as NodeReference;
  const files = [{ node, pages: [{ offset: 4096, bytes: Buffer.from('page') }] }];
  saveOriginals(directory, files);
  expect(takeOriginals(directory)).toEqual(files);
  expect(takeOriginals(directory)).toEqual([]);
  saveOriginals(directory, files);
  appendFileSync(join(directory, 'originals'), 'x');
  expect(() => takeOriginals(directory)).toThrow('damaged');
});
