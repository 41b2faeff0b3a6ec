import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { StateFile } from './state-file.ts';

const LOG = { debug() {}, info() {}, warn() {}, error() {} };

function written(): { file: StateFile; path: string } {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-state-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'state.json');
  const file = new StateFile(path, 1);
  file.write(['db2']);
  return { file, path };
}

it('counts as damaged when a flipped bit has left valid JSON', () => {
  const { file, path } = written();
  writeFileSync(path, readFileSync(path, 'utf8').replace('db2', 'db3'));
  expect(file.read(LOG)).toBeUndefined();
});

it('counts as none when it cannot be read', () => {
  const { file, path } = written();
  rmSync(path);
  mkdirSync(path);
  expect(file.read(LOG)).toBeUndefined();
});

it('keeps the old content when only a part of the new one has space', () => {
  const { file, path } = written();
  const script = `const { StateFile } = await import(process.argv[1]);
    new StateFile(process.argv[2], 1).write('x'.repeat(10_000));`;
  const node = [process.execPath, '-e', script, join(import.meta.dirname, 'state-file.ts'), path];
  const { stderr } = spawnSync('prlimit', ['--fsize=4096', ...node], { encoding: 'utf8' });
  expect(stderr).toContain('DISK_FAILED');
  expect(file.read(LOG)).toEqual(['db2']);
});
