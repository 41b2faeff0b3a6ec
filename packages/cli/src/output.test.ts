import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

it.each([
  [100, 0, /^$/],
  [5_000, 1, /output could not be written \(EFBIG\)/],
])('ends %i bytes to a file that takes one block with status %i', (bytes, status, words) => {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-output-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const program = `import { Output } from '${new URL('output.ts', import.meta.url).href}';
    new Output(false).write('x'.repeat(${bytes}));`;
  const args = ['-c', 'ulimit -f 1; exec "$0" -e "$1" >result', process.execPath, program];
  const ended = spawnSync('sh', args, { cwd, env: {}, encoding: 'utf8' });
  expect(ended).toMatchObject({ status, stderr: expect.stringMatching(words) });
});
