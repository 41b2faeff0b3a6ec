import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { filesThatFit, makeScratchDirectory, removeScratchDirectory } from './scratch-directory.ts';

const FEW = { fileBytes: 1, smallFiles: 1 };

describe('the directory of a measurement', () => {
  let parent: string;
  beforeEach(() => {
    parent = mkdtempSync(join(tmpdir(), 'holdfast-scratch-'));
  });
  afterEach(() => rmSync(parent, { recursive: true }));

  it('is made in the one that was named, and removed with all that it has', () => {
    const path = makeScratchDirectory(parent, FEW);
    expect(readdirSync(parent)).toHaveLength(1);
    writeFileSync(join(path, 'file'), '');
    removeScratchDirectory(path);
    expect(existsSync(path)).toBe(false);
  });

  it('gets smaller files where there is little free space, except those whose size was given', () => {
    const some = { fileBytes: 2 ** 20, smallFiles: 10 };
    expect(filesThatFit(parent, FEW, some)).toEqual(some);
    const much = { ...some, fileBytes: 2 ** 52 };
    const fitted = filesThatFit(parent, some, much);
    expect(fitted.fileBytes).toBeGreaterThan(some.fileBytes);
    expect(existsSync(makeScratchDirectory(parent, fitted))).toBe(true);
    expect(filesThatFit(parent, much, much)).toEqual(much);
  });

  it('is not made where there is no directory, or no space', () => {
    const file = join(parent, 'file');
    writeFileSync(file, '');
    expect(() => makeScratchDirectory(join(parent, 'none'), FEW)).toThrow(/there is no .*none/);
    expect(() => makeScratchDirectory(file, FEW)).toThrow(/file is not a directory/);
    const much = { fileBytes: 2 ** 52, smallFiles: 1 };
    expect(() => makeScratchDirectory(parent, much)).toThrow(/free, and 4 PiB are needed.*--size/);
    expect(readdirSync(parent)).toEqual(['file']);
  });
});
