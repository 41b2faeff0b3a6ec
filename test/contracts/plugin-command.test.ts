import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

const PLUGIN = join(import.meta.dirname, '../../docker/plugin');
const NOTE = '/run/holdfast/plugin';

/** Runs the host's command after the entrypoint has left its note, and `then` has happened. An `nsenter` that only tells stands in. */
function runAfter(then: string) {
  const noting = readFileSync(join(PLUGIN, 'entrypoint'), 'utf8')
    .split('\n')
    .find((line) => line.endsWith(`>/host${NOTE}`));
  const script = `
    set -e
    mount -t tmpfs tmpfs /run
    mkdir /run/holdfast
    printf '#!/bin/sh\necho "$2"' >/run/nsenter
    chmod +x /run/nsenter
    ${noting?.replace('/host', '')}
    ${then}
    PATH=/run:$PATH sh "$0" status`;
  return spawnSync('unshare', ['-m', 'sh', '-c', script, join(PLUGIN, 'host-command')], {
    encoding: 'utf8',
  });
}

it('enters the process of the plugin', () => {
  const { stdout, pid } = runAfter('');
  expect(stdout).toBe(`${pid}\n`);
});

it.each([
  ['another process has its number', `sed -i "s/^$$/$PPID/" ${NOTE}`],
  ['it has ended', `sed -i "s/^$$/0/" ${NOTE}`],
  ['the note has no time', `echo $$ >${NOTE}`],
  ['there is no note', `rm ${NOTE}`],
])('enters nothing when %s', (_name, then) => {
  const { status, stdout, stderr } = runAfter(then);
  expect({ status, stdout }).toEqual({ status: 3, stdout: '' });
  expect(stderr).toMatch(/^holdfast: the plugin does not run/);
});

/** What a part of a script prints, where HOLDFAST_DATA names a directory of the host. */
function withData(script: string): string {
  const env = { ...process.env, HOLDFAST_DATA: '/srv/data' };
  return spawnSync('sh', ['-c', script], { encoding: 'utf8', env }).stdout;
}

it('the plugin keeps its data where the directory of the host is mounted', () => {
  const lines = readFileSync(join(PLUGIN, 'entrypoint'), 'utf8').match(
    /^(lend|export) .*HOLDFAST_DATA.*$/gm,
  );
  const script = ['lend() { echo "$1 at $2"; }', ...(lines ?? []), 'printenv HOLDFAST_DATA'];
  expect(withData(script.join('\n'))).toBe('/srv/data at /var/lib/holdfast\n/var/lib/holdfast\n');
});

it.each([
  ['/srv/data', 0],
  ['/relative-link/data', 0],
  ['/absolute-link/data', 1],
  ['/../data', 1],
  ['data', 1],
])('the plugin starts only with data that is on the host: %s', (data, status) => {
  const plugin = realpathSync(mkdtempSync(join(tmpdir(), 'holdfast-plugin-')));
  onTestFinished(() => rmSync(plugin, { recursive: true }));
  const root = join(plugin, 'root');
  mkdirSync(join(root, 'srv'), { recursive: true });
  symlinkSync('srv', join(root, 'relative-link'));
  symlinkSync(plugin, join(root, 'absolute-link'));
  const [start = ''] = readFileSync(join(PLUGIN, 'entrypoint'), 'utf8').split('export NODE_');
  const env = { ...process.env, HOLDFAST_DATA: data };
  const script = start.replaceAll('/host/root', root).replace(/exec sleep \d+/, 'exit 1');
  expect(spawnSync('sh', ['-c', script], { env }).status).toBe(status);
});

it("the host's name for the data directory does not reach the plugin", () => {
  const then = `echo 'printenv HOLDFAST_DATA; echo entered' >/run/nsenter; export HOLDFAST_DATA=/srv/data`;
  expect(runAfter(then).stdout).toBe('entered\n');
});

it("the host's name for the data directory does not reach the container", () => {
  const command = readFileSync(join(PLUGIN, '../host-command'), 'utf8');
  const said = withData(`docker() { echo "$@"; }\n${command.replace('exec docker', 'docker')}`);
  expect(said).toMatch(/^exec -i .*holdfast holdfast\n$/);
  expect(said).not.toContain('HOLDFAST_DATA');
});

it.each([
  ['Error: No such container: holdfast', 3, /^holdfast: .*removed.*holdfast install/],
  ['Cannot connect to the Docker daemon', 1, /^Cannot connect/],
])("the host's command for the container, when Docker says '%s'", (answer, status, said) => {
  const command = readFileSync(join(PLUGIN, '../host-command'), 'utf8');
  const script = `docker() { echo '${answer}' >&2; return 1; }\n${command.replace('exec docker', 'docker')}`;
  expect(spawnSync('sh', ['-c', script], { encoding: 'utf8' })).toMatchObject({
    status,
    stderr: expect.stringMatching(said),
  });
});
