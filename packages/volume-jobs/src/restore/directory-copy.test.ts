import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DirectorySink } from '@holdfast/file-tree';
import { cachedFacts, currentFacts } from '@holdfast/linux/directories';
import { expect, it, onTestFinished, vi } from 'vitest';
import { copyDirectory, directoryStamp } from './directory-copy.ts';

vi.mock('@holdfast/linux/directories', { spy: true });

it('copies a directory that nobody changes, and tells when somebody did', async () => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-copy-'));
  const [from, quiet, busy] = ['from', 'quiet', 'busy'].map((name) => join(root, name)) as [
    string,
    string,
    string,
  ];
  for (const directory of [join(from, 'a'), quiet, busy]) mkdirSync(directory, { recursive: true });
  writeFileSync(join(from, 'a', 'log'), 'one\n');
  writeFileSync(join(from, 'b'), 'two\n');
  const copy = (to: string, onProgress = (): void => {}): Promise<string> =>
    copyDirectory(from, new DirectorySink(to), {
      onProgress,
      signal: new AbortController().signal,
    });
  try {
    await copy(quiet);
    expect(readFileSync(join(quiet, 'a', 'log'), 'utf8')).toBe('one\n');
    const change = (): void => appendFileSync(join(from, 'a', 'log'), 'three\n');
    await expect(copy(busy, change)).rejects.toMatchObject({ code: 'CONFLICT' });
    const notUtf8 = Buffer.concat([Buffer.from(join(from, 'caf')), Buffer.of(0xe9)]);
    writeFileSync(notUtf8, 'one');
    await expect(copy(busy, () => appendFileSync(notUtf8, 'two'))).rejects.toThrow('was changed');
  } finally {
    rmSync(root, { recursive: true });
  }
});

it('has another stamp after a change that lies deeper than a path can be long', async () => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-copy-'));
  onTestFinished(() => void execFileSync('rm', ['-r', root]));
  const down = 'for _ in {1..20}; do mkdir -p "$0" && cd "$0"; done; touch "$1"';
  const stampWith = (file: string): Promise<string> => {
    execFileSync('bash', ['-ec', down, 'd'.repeat(255), file], { cwd: root });
    return directoryStamp(root);
  };
  expect(await stampWith('one')).not.toBe(await stampWith('two'));
});

it.each([
  ['file', (path: string) => writeFileSync(path, '')],
  ['directory', (path: string) => mkdirSync(path)],
])('leaves a %s out of the stamp only when it was removed', async (name, make) => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-copy-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  make(join(root, name));
  const { currentFacts: ask } = await vi.importActual<{ currentFacts: typeof currentFacts }>(
    '@holdfast/linux/directories',
  );
  onTestFinished(() => void vi.resetAllMocks());
  const stampWith = (code: string): Promise<string> => {
    const fail = (): never => {
      throw Object.assign(new Error(code), { code });
    };
    vi.mocked(cachedFacts).mockImplementation(fail);
    vi.mocked(currentFacts).mockImplementation(async (fd, asked) =>
      asked === name ? fail() : ask(fd, asked),
    );
    return directoryStamp(root);
  };
  expect(await stampWith('ENOENT')).toHaveLength(64);
  await expect(stampWith('EIO')).rejects.toMatchObject({ cause: { code: 'EIO' } });
});
