import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { doubtAboutKept, newPassword, passwordsOf } from './password.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-password-'));
afterAll(() => rmSync(directory, { recursive: true }));

function file(name: string, saved: string | Buffer): string {
  const path = join(directory, name);
  writeFileSync(path, saved);
  return path;
}

describe('the password of a repository', () => {
  it('comes from a file before a variable, and from our names before those of restic', async () => {
    const sources = Object.entries({
      HOLDFAST_BACKUP_PASSWORD_FILE: file('1', '1\n'),
      HOLDFAST_BACKUP_PASSWORD: '2',
      RESTIC_PASSWORD_FILE: file('3', '3\n'),
      RESTIC_PASSWORD: '4',
    });
    const from = (at: number) => passwordsOf({}, Object.fromEntries(sources.slice(at)));
    expect(await Promise.all([0, 1, 2, 3].map(from))).toMatchObject([
      { password: '1', earlier: { password: '2' } },
      { password: '2' },
      { password: '3', earlier: { password: '4' } },
      { password: '4' },
    ]);
    const passwordFile = file('0', '0');
    expect(await passwordsOf({ passwordFile }, Object.fromEntries(sources))).toEqual({
      password: '0',
    });
  });

  it.each([
    [{}, /set HOLDFAST_BACKUP_PASSWORD/],
    [{ passwordFile: join(directory, 'none') }, /cannot read the password/],
    [{ passwordFile: file('empty', '\n') }, /is empty/],
  ] as const)('is asked for where it is missing: %j', async (options, text) => {
    await expect(passwordsOf(options, {})).rejects.toMatchObject({
      code: 'BAD_CONFIG',
      message: expect.stringMatching(text),
    });
  });

  it.each([
    [{ passwordFile: file('latin', Buffer.from('Köln', 'latin1')) }, {}, 'not in UTF-8'],
    [{ passwordFile: file('blank', ' \n') }, {}, 'only blanks'],
    [{}, { RESTIC_PASSWORD: 'x', RESTIC_PASSWORD_COMMAND: 'pass' }, 'RESTIC_PASSWORD_COMMAND'],
    [{}, { RESTIC_PASSWORD: 'x', RESTIC_PASSWORD_FILE: join(directory, 'none') }, 'cannot read'],
  ])('makes no new key where restic would take another: %#', async (options, env, cause) => {
    const passwords = await passwordsOf(options, env);
    expect(() => newPassword(passwords)).toThrow(cause);
  });

  it('that the cluster keeps is doubted if it looks like the first line of a file', () => {
    const doubted = ['a ', '\uFEFFa', 'K\uFFFDln', 'Zx+/'.repeat(16)];
    const all = [...doubted, 'a b', 'f0'.repeat(32), 'Zx+/'.repeat(8)];
    expect(all.filter(doubtAboutKept)).toEqual(doubted);
  });
});
