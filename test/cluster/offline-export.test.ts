import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { makeSampleTree } from '../trees/sample-tree.ts';
import { type Ended, holdfast, runProgram } from './command-line.ts';
import { damage, segmentsOf } from './segment-damage.ts';

const WRITER = join(import.meta.dirname, 'acknowledged-writer.ts');
const EXPORTED = ['tree', 'tree@monday', 'clone1', 'clone2', 'rolled', 'removed'];
const [LARGE, OTHER] = [randomBytes(300_000), randomBytes(300_000)];

describe('holdfast volume export --offline, after kill -9 of all peers', () => {
  let cluster: LocalCluster;
  let directories: string[];
  let whileRunning: Ended;
  let linesSynced = 0;

  const mounted = (path: string): string => join(cluster.peer(0).mountPath, path);
  const online = (name: string): string => join(cluster.root, `${name}.tar`);
  const scratch = (): string => mkdtempSync(join(cluster.root, 'scratch-'));
  /** Without any cluster or configuration. */
  const offline = (...args: string[]): Promise<Ended> =>
    holdfast(['--data', '/nonexistent', 'volume', 'export', ...args]);
  const unpacked = async (name: string, from: readonly string[], ...options: string[]) => {
    const into = scratch();
    const ended = await offline(name, '-o', `${into}.tar`, ...options, '--offline', ...from);
    expect((await runProgram('tar', ['-C', into, '-xf', `${into}.tar`])).status, ended.stderr).toBe(
      0,
    );
    const read = (path: string): Buffer => readFileSync(join(into, path));
    return { ...ended, read, names: readdirSync(into).sort() };
  };
  const copyOf = async (peer: number): Promise<string> => {
    const copy = join(scratch(), 'data');
    await runProgram('cp', ['-a', '--sparse=always', directories[peer] ?? '', copy]);
    return copy;
  };

  async function fill(): Promise<void> {
    const run = (...args: string[]): Promise<string> => cluster.peer(0).holdfast(...args);
    for (const name of ['tree', 'files', 'rolled', 'removed']) {
      mkdirSync(mounted(name));
      writeFileSync(mounted(`${name}/small`), name);
    }
    writeFileSync(mounted('files/large'), LARGE, { flush: true });
    writeFileSync(mounted('files/other'), OTHER, { flush: true });
    makeSampleTree(mounted('tree'));
    for (const name of ['tree', 'rolled']) await run('snapshot', 'create', `${name}@monday`);
    for (const shard of ['1', '2'])
      await run('volume', 'create', `clone${shard}`, '--from', 'tree@monday', '--shard', shard);
    for (const name of ['tree', 'clone1', 'clone2', 'rolled'])
      writeFileSync(mounted(`${name}/small`), 'newer');
    await run('snapshot', 'rollback', 'rolled@monday');
    for (const name of EXPORTED) await run('volume', 'export', name, '-o', online(name));
    await run('volume', 'rm', '--force', 'removed');
    // This waits for the last copies.
    await run('fsck');
  }

  /** The last lines are then only in intent logs. */
  async function killUnderWriter(): Promise<void> {
    mkdirSync(mounted('busy'));
    const writer = spawn(process.execPath, [WRITER, mounted('busy')]);
    let printed = '';
    writer.stdout.setEncoding('utf8').on('data', (text: string) => {
      printed += text;
    });
    const closed = once(writer, 'close');
    await until('the writer is under way', () => printed.includes('\n205\n'), 60_000);
    await Promise.all(cluster.peers.map((peer) => peer.killNode()));
    writer.kill('SIGKILL');
    await cluster.peer(0).loseMount();
    await closed;
    linesSynced = Number(printed.trim().split('\n').at(-1));
  }

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3, mounts: false });
    directories = cluster.peers.map(({ dataDirectory }) => dataDirectory);
    await cluster.peer(0).startMount();
    await cluster.untilThreeMembers();
    await cluster.untilSettled();
    await fill();
    whileRunning = await offline('tree', '-o', online('refused'), '--offline', ...directories);
    await killUnderWriter();
  });
  afterAll(() => cluster?.close());

  it('refuses the directory of a running peer, and what is no data directory', async () => {
    expect(whileRunning).toMatchObject({
      status: 5,
      stderr: expect.stringMatching(/a peer is running in/),
    });
    expect(await offline('--offline', scratch())).toMatchObject({ status: 2 });
    expect(await offline('--offline', ...directories, 'tree')).toMatchObject({
      status: 4,
      stderr: expect.stringContaining("a volume's name comes before --offline"),
    });
  });

  it('lists volumes and snapshots, and changes nothing in the directories', async () => {
    const script =
      'find "$@" -printf "%p %s %m %T@ %C@\\n" | sort; find "$@" -type f -exec cksum {} + | sort';
    const contents = async () =>
      (await runProgram('sh', ['-c', script, 'sh', ...directories])).stdout;
    const before = await contents();
    const { stdout, status } = await offline('--json', '--offline', ...directories);
    expect([status, JSON.parse(stdout)]).toMatchObject([
      0,
      {
        volumes: [
          { name: 'busy' },
          { name: 'clone1' },
          { name: 'clone2' },
          { name: 'files', snapshots: [] },
          { name: 'removed', isTrashed: true },
          { name: 'rolled' },
          { name: 'tree', isTrashed: false, snapshots: [{ name: 'monday' }] },
        ],
      },
    ]);
    await unpacked('busy', directories);
    expect(before).toContain('segment-');
    expect(await contents()).toBe(before);
  });

  it.each(EXPORTED)(
    'writes the same bytes for %s as online, from one read-only directory',
    async (name) => {
      const file = join(scratch(), 'offline.tar');
      const script = 'mount --bind -o ro "$1" "$1" && "$0" volume export "$2" --offline "$1" >"$3"';
      const line = ['-m', 'sh', '-c', script, LAUNCHER, directories[1] ?? '', name, file];
      const { status, stderr } = await runProgram('unshare', line);
      expect(status, stderr).toBe(0);
      expect(readFileSync(file).equals(readFileSync(online(name)))).toBe(true);
    },
  );

  it('has every line that was synced', async () => {
    const { read, status, stdout } = await unpacked('busy', directories);
    expect(status, stdout).toBe(0);
    const lines = Array.from({ length: linesSynced }, (_, at) => `line ${at + 1}\n`).join('');
    expect(read('log').toString().slice(0, lines.length)).toBe(lines);
    const last = linesSynced - (linesSynced % 10);
    expect(read(`file-${last}`).equals(Buffer.alloc(100_000, `${last},`))).toBe(true);
  });

  it('names a damaged file and exports the rest, or takes its bytes from another directory', {
    tags: 'long',
  }, async () => {
    const [one, two] = [await copyOf(0), await copyOf(1)];
    damage(one, LARGE, 100_000);
    damage(two, LARGE, 200_000);
    const alone = await unpacked('files', [one]);
    expect(alone).toMatchObject({ status: 1, names: ['other', 'small'] });
    expect(alone.stdout).toContain('"/large" left out: 64 KiB of 293 KiB are damaged');
    expect(alone.read('other').equals(OTHER)).toBe(true);
    const kept = await unpacked('files', [one], '--keep-damaged');
    expect(kept.status).toBe(1);
    expect(kept.read('large').equals(Buffer.from(LARGE).fill(0, 65_536, 131_072))).toBe(true);
    const both = await unpacked('files', [one, two]);
    expect([both.status, both.read('large').equals(LARGE)]).toEqual([0, true]);
    for (const file of segmentsOf(one)) rmSync(file);
    // The small file may share a chunk with the others.
    const stdout = expect.stringMatching(/"\/large" left out.*\n"\/other" left out/);
    expect(await unpacked('files', [one])).toMatchObject({ status: 1, stdout });
  });

  it('does without a state or a log, and says when changes may be missing', {
    tags: 'long',
  }, async () => {
    const [stateless, logless] = [await copyOf(0), await copyOf(1)];
    rmSync(join(stateless, 'state'), { recursive: true });
    rmSync(join(logless, 'raft'), { recursive: true });
    const names = ['large', 'other', 'small'];
    expect(await unpacked('files', [stateless])).toMatchObject({ status: 0, names });
    const stdout = expect.stringMatching(/the log in .* is damaged/);
    expect(await unpacked('files', [logless])).toMatchObject({ status: 1, names, stdout });
    expect(await unpacked('files', [logless, stateless])).toMatchObject({ status: 0, names });
  });
});
