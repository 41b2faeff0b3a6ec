/** How many requests `ls -l` costs: docs/decisions/0026-ls-asks-less.md. */
import { execFile } from 'node:child_process';
import * as fs from 'node:fs/promises';
import { promisify } from 'node:util';
import type { NodeReference } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { isLinuxFrom } from './support/linux-version.ts';
import { Mounted } from './support/mounted.ts';

const run = promisify(execFile);
/** With names so long, they fill several pages of a listing on any kernel. */
const NAMES = Array.from({ length: 600 }, (_, index) => String(index).padStart(200, 'f'));
/** Requests that do not count as one for each file. */
const FEW = NAMES.length / 4;
const LABEL = 'security.selinux';

let mounted: Mounted;
let volume: NodeReference;

beforeEach(async () => {
  mounted = await Mounted.start();
  for (const name of NAMES) await fs.writeFile(mounted.path(name), 'old');
  mounted.fileSystem.validMs = 6_000;
  volume = (await mounted.fileSystem.lookup({ volume: 0, ino: 1 } as never, 'v')).node;
});
afterEach(async () => {
  vi.restoreAllMocks();
  await mounted?.close();
});

/** What `ls -l` prints, and how many requests of some kinds it has made. */
async function listed(...ops: readonly string[]): Promise<{ text: string; requests: number }> {
  const count = (): number => ops.reduce((sum, op) => sum + mounted.count(op), 0);
  const before = count();
  const { stdout: text } = await run('env', ['-C', mounted.path(), 'ls', '-l']);
  return { text, requests: count() - before };
}

it('statx tells the same as stat, and asks for the birth time of a file only once', async (test) => {
  test.skip(!isLinuxFrom('6.6'), 'before Linux 6.6 the kernel does not ask for birth times');
  const path = mounted.path('device');
  await run('mknod', ['-m', '640', path, 'c', '300', '70000']);
  await fs.chown(path, 1, 2);
  await fs.utimes(path, 3.5, 4.25);
  const stat = async (cached: string, format: string, times = 1): Promise<string> => {
    const paths = Array.from({ length: times }, () => 'device');
    const command = ['stat', `--cached=${cached}`, '-c', format, ...paths];
    return (await run('env', ['-C', mounted.path(), ...command])).stdout;
  };
  const fields = '%i %f %h %u %g %s %b %o %t %T %.9X %.9Y %.9Z';
  const plain = await stat('never', fields);
  const before = mounted.count('getattr');
  const [first] = (await stat('default', `${fields}|%W`, 50)).split('\n');
  expect(first).toMatch(/\|[1-9]\d+$/);
  expect(`${first?.split('|')[0]}\n`).toBe(plain);
  expect(mounted.count('getattr') - before).toBeLessThan(10);
});

it('ls -l asks no file for more than its ACL, and only the first time', async () => {
  // A slow machine must not end the time for which entries are fresh.
  vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  const first = await listed('lookup', 'getattr', 'getxattr');
  expect(first.requests).toBeLessThan(NAMES.length + FEW);
  const again = await listed('lookup', 'getattr', 'getxattr');
  expect(again.requests).toBeLessThan(FEW);
  expect(again.text).toBe(first.text);
});

it('a listing brings the attributes again after a recall, and they are the new ones', async () => {
  await listed();
  const { node } = await mounted.fileSystem.lookup(volume, NAMES[7] as string);
  const elsewhere = { uid: 0, gid: 0, pid: 0, requestId: 2 ** 40 };
  await mounted.fileSystem.setAttributes(node, { size: 123_456 }, elsewhere);
  await mounted.fileSystem.invalidate({ what: 'volume', volume: volume.volume });
  const { text, requests } = await listed('lookup', 'getattr');
  expect(text).toContain(' 123456 ');
  expect(requests).toBeLessThan(FEW);
});

it('a listing brings the attributes again of files that were written, also after a page of bare names', async () => {
  await listed();
  for (const name of NAMES.slice(NAMES.length / 2)) await fs.appendFile(mounted.path(name), 'new');
  expect((await listed('lookup', 'getattr')).requests).toBeLessThan(FEW);
});

it('a listing brings the attributes again of files that the kernel has forgotten', async (test) => {
  test.skip(!isLinuxFrom('6.18'), 'before Linux 6.18 a mount cannot have the kernel forget files');
  await listed();
  const forgotten = vi.spyOn(mounted.fileSystem, 'forgotten');
  const found = await Promise.all(NAMES.map((name) => mounted.fileSystem.lookup(volume, name)));
  await mounted.fileSystem.invalidate({ what: 'orphans', nodes: found.map(({ node }) => node) });
  await expect.poll(() => forgotten.mock.calls.length).toBeGreaterThanOrEqual(NAMES.length);
  expect((await listed('lookup', 'getattr')).requests).toBeLessThan(FEW);
});

it('a label of SELinux is kept, and only its absence is told as not supported', async () => {
  const path = mounted.path(NAMES[0] as string);
  const get = (name: string) =>
    run('python3', ['-c', 'import os, sys; print(os.getxattr(*sys.argv[1:]))', path, name]);
  await expect(get(LABEL)).rejects.toThrow('Errno 95');
  await expect(get('security.other')).rejects.toThrow('Errno 61');
  await run('python3', ['-c', 'import os, sys; os.setxattr(*sys.argv[1:], b"x")', path, LABEL]);
  expect((await get(LABEL)).stdout).toBe("b'x'\n");
});
