import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, it } from 'vitest';

const MAIN = fileURLToPath(new URL('main.ts', import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'holdfast-cli-'));
afterAll(() => rmSync(directory, { recursive: true }));

function holdfast(...args: string[]): { status: number | null; out: string; error: string } {
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args], {
    encoding: 'utf8',
    env: { PATH: process.env['PATH'], HOLDFAST_DATA: join(directory, 'none') },
    timeout: 240_000,
  });
  return { status, out: stdout, error: stderr };
}

describe('the command line', () => {
  it.each([
    [['bogus'], 2, "holdfast: unknown command 'bogus'; see 'holdfast --help'\n"],
    [
      ['snapshot', 'create', 'db', '--pre', 'flush', '--pre', 'lock'],
      2,
      'holdfast: --pre is given twice; join the commands with &&\n',
    ],
    [
      ['stattus'],
      2,
      "holdfast: unknown command 'stattus' (Did you mean status?); see 'holdfast --help'\n",
    ],
    [
      ['garbage', 'ls', '--help'],
      2,
      "holdfast: unknown command 'garbage'; see 'holdfast --help'\n",
    ],
    [
      ['node', 'lss', '--help'],
      2,
      "holdfast: unknown command 'lss' (Did you mean ls?); see 'holdfast node --help'\n",
    ],
    [
      ['help', 'volume', 'creat'],
      2,
      "holdfast: unknown command 'creat' (Did you mean create?); see 'holdfast volume --help'\n",
    ],
    [
      ['volume', 'clone', 'photos', 'c2'],
      2,
      "holdfast: unknown command 'clone'; a clone is made from a snapshot: 'holdfast snapshot create VOLUME@NAME', then 'holdfast volume create NEW --from VOLUME@NAME'; see 'holdfast volume --help'\n",
    ],
    [
      ['snapshot', 'restore', 'photos@monday'],
      2,
      "holdfast: unknown command 'restore'; 'holdfast snapshot rollback VOLUME@NAME' puts the whole volume back, 'holdfast snapshot cp' copies files out; see 'holdfast snapshot --help'\n",
    ],
    [
      ['volume', 'create', 'x', '-o', 'size=1G'],
      2,
      "holdfast: unknown option '-o'; write size=1G here for Docker's -o size=1G; see 'holdfast volume create --help'\n",
    ],
    [
      ['snapshot', 'create', 'photos', 'monday'],
      2,
      "holdfast: too many arguments for 'create'. Expected 1 argument but got 2: photos, monday; name one snapshot as VOLUME@NAME, such as photos@monday or db,uploads@monday; see 'holdfast snapshot create --help'\n",
    ],
    [
      ['volume', 'rm'],
      2,
      "holdfast: missing required argument 'name'; see 'holdfast volume rm --help'\n",
    ],
    [
      ['node', '--log-level', 'loud'],
      2,
      "holdfast: wrong value 'loud' for '--log-level' on the command line: one of error, warn, info, debug, trace, silent is needed\n",
    ],
    [
      ['status'],
      3,
      `holdfast: no cluster in ${join(directory, 'none')}; if this host has one in another directory, name that with --data; else begin one with 'holdfast init', or join one with 'holdfast join TOKEN --peer HOST:PORT' ('holdfast token create' on a member prints the token); then start this host with 'holdfast run', unless a service does\n`,
    ],
    [
      ['umount', join(directory, 'nowhere')],
      4,
      `holdfast: nothing of Holdfast is mounted at ${join(directory, 'nowhere')}\n`,
    ],
  ] as const)('%j ends with status %i and one sentence', (args, status, error) => {
    expect(holdfast(...args)).toEqual({ status, out: '', error });
  });

  it.each([
    [['status', '--jsn', '--json'], 2, 'BAD_REQUEST'],
    [['token', 'create', '--role', 'king', '--json'], 2, 'BAD_REQUEST'],
    [['backup', 'schedule', 'set', 'v', '', '--json'], 2, 'BAD_REQUEST'],
    [['--json', 'volume', 'ls'], 3, 'UNREACHABLE'],
    [['--json', 'run', '--no-mount'], 3, 'UNREACHABLE'],
    [['--json', 'node'], 3, 'UNREACHABLE'],
    [['--json', 'volume-driver'], 3, 'UNREACHABLE'],
    [['--json', 'backup', 'worker'], 3, 'UNREACHABLE'],
  ] as const)('%j ends with status %i and one object', (args, status, code) => {
    const ended = holdfast(...args);
    expect(ended).toMatchObject({ status, out: '' });
    expect(JSON.parse(ended.error)).toEqual({
      error: { code, message: expect.any(String), detail: {} },
    });
  });

  it.each(['--version', 'status --help'])(
    'says in one sentence that %s met a full disk',
    (words) => {
      const args = ['-c', `"$0" "$1" ${words} >/dev/full`, process.execPath, MAIN];
      expect(spawnSync('sh', args, { encoding: 'utf8' })).toMatchObject({
        status: 1,
        stderr: 'holdfast: the command has run, but its output could not be written (ENOSPC)\n',
      });
    },
  );

  it('prints help and version where results go, and help in place of a missing command where errors go', () => {
    expect(holdfast('volume', '--help')).toMatchObject({
      status: 0,
      out: expect.stringContaining('create'),
      error: '',
    });
    expect(holdfast('--version')).toMatchObject({ status: 0, out: expect.stringMatching(/^\d/) });
    expect(holdfast('volume')).toMatchObject({
      status: 2,
      out: '',
      error: expect.stringContaining('create'),
    });
  });
});
