import { spawnSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';

const HOLDFAST = join(import.meta.dirname, '../../../bin/holdfast');
const ENDLESS = '/dev/zero';
/** Nothing listens there, and each command must fail before it asks. */
const S3 = ['--repo', 's3:https://127.0.0.1:1/bucket'];
const directory = mkdtempSync(join(tmpdir(), 'holdfast-endless-'));
const input = openSync(ENDLESS, 'r');

afterAll(() => {
  closeSync(input);
  rmSync(directory, { recursive: true });
});

it.each([
  ['a password', ['backup', 'repo', 'init', '--repo', directory, '--password-file', ENDLESS]],
  ['credentials', ['backup', 'repo', 'add', 'r', ...S3, '--credentials-file', ENDLESS]],
  ['an authority', ['backup', 'repo', 'init', ...S3, '--s3-ca', ENDLESS]],
  ['a webhook', ['webhook', 'set', '-']],
  ['a configuration', ['node', '--config', ENDLESS]],
])('an endless file as %s is refused', (_, words) => {
  const { stderr, status } = spawnSync(HOLDFAST, ['--data', join(directory, 'data'), ...words], {
    stdio: [input, 'pipe', 'pipe'],
    env: { ...process.env, HOLDFAST_BACKUP_PASSWORD: 'secret' },
    encoding: 'utf8',
  });
  expect(stderr).toContain('has more than 1 MiB');
  expect(status).not.toBe(0);
});
