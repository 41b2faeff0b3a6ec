// @module-tag long
/** The commands that measure: on real mounts. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { constants } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { holdfast } from './command-line.ts';

let cluster: LocalCluster;
let volume: string;
beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 1 });
  volume = await cluster.volume('photos');
  writeFileSync(join(volume, 'mine'), 'mine');
});
afterAll(async () => {
  await cluster?.close();
});

it('leaves no way to open the debugger of a peer or a mount by SIGUSR1', async () => {
  const peer = cluster.peer(0);
  for (const pid of [peer.nodePid, await peer.mountDaemonPid()]) {
    const caught = /^SigCgt:\s+(\w+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    expect((BigInt(`0x${caught}`) >> BigInt(constants.signals.SIGUSR1 - 1)) & 1n).toBe(0n);
  }
});

it('has the doctor find the mount of a data directory', async () => {
  const { dataDirectory, mountPath } = cluster.peer(0);
  const { stdout } = await holdfast(['--data', dataDirectory, 'doctor']);
  expect(stdout).toContain(`${mountPath} is mounted and answers`);
});

it('has the doctor say once what to do about a directory without a cluster', async () => {
  const { stdout } = await holdfast(['--data', `${cluster.peer(0).dataDirectory}-none`, 'doctor']);
  expect(stdout.match(/name that with --data/g)).toHaveLength(1);
  expect(stdout).toContain('FAIL  cluster: see membership');
});

describe('holdfast bench', () => {
  it('measures a volume, and leaves nothing there', async () => {
    const ended = await holdfast(['--json', 'bench', volume, '--size', '2M', '--files', '20']);
    expect(ended.status, ended.stderr).toBe(0);
    const { directory, figures } = JSON.parse(ended.stdout) as Record<string, unknown>;
    expect(directory).toBe(volume);
    expect(figures).toContainEqual({
      figure: 'create 1 KiB files',
      value: expect.any(Number),
      unit: 'ops/s',
    });
    expect(readdirSync(volume)).toEqual(['mine']);
  });

  it('leaves nothing when it is stopped', async () => {
    const args = ['bench', volume, '--size', '1G', '--files', '1000000'];
    const bench = spawn(LAUNCHER, args, { stdio: 'ignore' });
    const ended = once(bench, 'exit');
    await until('the file that is written', () =>
      readdirSync(volume, { recursive: true }).some((name) => String(name).endsWith('sequential')),
    );
    bench.kill('SIGINT');
    expect(await ended).toEqual([1, null]);
    expect(readdirSync(volume)).toEqual(['mine']);
  });

  it('makes no volume of its own', async () => {
    const { mountPath } = cluster.peer(0);
    const { status, stderr } = await holdfast(['bench', mountPath]);
    expect({ status, stderr }).toEqual({
      status: 2,
      stderr: expect.stringMatching(/name a volume, such as/),
    });
    expect(readdirSync(mountPath)).toEqual(['photos']);
  });
});

interface Activity {
  readonly heldVolumes: number;
  readonly operations: readonly { readonly operation: string; readonly bytesPerSecond?: number }[];
}

/** The activity of the only mount in an answer. */
function activityIn(text: string): Activity | null {
  const mounts = JSON.parse(text) as readonly { mountpoint: string; activity: Activity | null }[];
  expect(mounts.map(({ mountpoint }) => mountpoint)).toEqual([cluster.peer(0).mountPath]);
  return mounts[0]?.activity ?? null;
}

describe('holdfast stats', () => {
  it('shows what programs do, and that the volume is under a write delegation', async () => {
    const stop = new AbortController();
    const writing = (async () => {
      while (!stop.signal.aborted) await writeFile(join(volume, 'written'), 'x'.repeat(10_000));
    })();
    const args = ['--json', 'stats', volume, '--once'];
    await until('writes to a volume that is held', async () => {
      const { stdout } = await holdfast(args);
      const activity = activityIn(stdout);
      const write = activity?.operations.find(({ operation }) => operation === 'write');
      return activity?.heldVolumes === 1 && (write?.bytesPerSecond ?? 0) > 0;
    });
    stop.abort();
    await writing;
  });

  it('shows only the mounts of a data directory that is given', async () => {
    const peer = cluster.peer(0);
    expect(await holdfast(['--data', cluster.root, 'stats', '--once'])).toMatchObject({
      status: 4,
    });
    const own = await peer.holdfast('--json', 'stats', '--once');
    expect(JSON.parse(own)).toMatchObject([{ mountpoint: peer.mountPath }]);
  });

  it('does not pass this host off as another', async () => {
    const { stderr } = await holdfast(['stats', '--once', '--host', '127.0.0.1:1']);
    expect(stderr).toContain('stats shows only this host');
  });

  it('goes on when the mount daemon is killed', async () => {
    const peer = cluster.peer(0);
    const args = ['--json', 'stats', peer.mountPath];
    const stats = spawn(LAUNCHER, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    const ended = once(stats, 'exit');
    const lines = createInterface({ input: stats.stdout })[Symbol.asyncIterator]();
    const next = async (): Promise<Activity | null> => activityIn((await lines.next()).value ?? '');
    while ((await next()) === null);
    const pid = await peer.mountDaemonPid();
    process.kill(pid, 'SIGKILL');
    await until('the next daemon', async () => (await peer.mountDaemonPid()) !== pid);
    writeFileSync(join(volume, 'made by the next daemon'), '');
    const isShown = (activity: Activity | null): boolean =>
      activity?.operations.some(({ operation }) => operation === 'create') === true;
    while (!isShown(await next()));
    stats.kill('SIGINT');
    expect(await ended).toEqual([null, 'SIGINT']);
  });

  it.each([
    ['| head -1', 0, /^$/],
    ['>/dev/full', 1, /^holdfast: .* could not be written \(ENOSPC\)\n$/],
  ])('ends by itself with %s', async (where, status, words) => {
    const args = [
      '-o',
      'pipefail',
      '-c',
      `"$0" stats "$1" ${where}`,
      LAUNCHER,
      cluster.peer(0).mountPath,
    ];
    const stats = spawn('bash', args, { stdio: ['ignore', 'ignore', 'pipe'] });
    const [ended, said] = await Promise.all([once(stats, 'exit'), stats.stderr.toArray()]);
    expect(ended).toEqual([status, null]);
    expect(said.join('')).toMatch(words);
  });
});
