import { execFile } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Acknowledger } from '../applications/processes.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { cutPower, VolatileDisk } from './power/volatile-disk.ts';

const run = promisify(execFile);
const WRITER = fileURLToPath(new URL('./acknowledged-writer.ts', import.meta.url));
const FIRST_SECONDS = fileURLToPath(new URL('first-seconds.ts', import.meta.url));
const DISK_MEBIBYTES = 4096;
const HOSTS = [0, 1, 2];

describe('a power cut right after the first start', () => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-first-seconds-'));
  let disk: VolatileDisk;
  beforeAll(() => {
    disk = new VolatileDisk(join(root, 'disk'), DISK_MEBIBYTES);
  });
  afterAll(() => {
    disk.unmount();
    rmSync(root, { recursive: true });
  });

  it('leaves databases that open', async () => {
    for (const name of ['first', 'second']) {
      // The directory itself is durable, as `holdfast init` makes it; what is in it is new.
      mkdirSync(join(disk.path, name));
      await run('sync', ['-f', disk.path]);
      const peer = new Acknowledger(process.execPath, [FIRST_SECONDS, join(disk.path, name)]);
      await peer.atLeast(1);
      cutPower([disk.path]);
      await peer.kill();
      disk.remount();
      const again = new Acknowledger(process.execPath, [FIRST_SECONDS, join(disk.path, name)]);
      await again.atLeast(1);
      await again.kill();
    }
  });
});

describe('a power cut of all hosts at once', () => {
  let cluster: LocalCluster;
  const disks: VolatileDisk[] = [];

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 0 });
    for (const host of HOSTS) {
      const path = join(cluster.root, `h${host + 1}`, 'data');
      disks.push(new VolatileDisk(path, DISK_MEBIBYTES));
      await run('rmdir', [join(path, 'lost+found')]);
    }
    await cluster.grow(HOSTS.length);
    await cluster.volume('v');
  });
  afterAll(async () => {
    for (const peer of cluster.peers) await peer.stop();
    for (const disk of disks) disk.unmount();
    await cluster?.close();
  });

  async function powerFails(): Promise<void> {
    cutPower(disks.map(({ path }) => path));
    await Promise.all(cluster.peers.map((peer) => peer.killNode()));
  }

  async function powerIsBack(mount = async (): Promise<void> => {}): Promise<void> {
    for (const disk of disks) disk.remount();
    for (const peer of cluster.peers) peer.startNode();
    await Promise.all(cluster.peers.map((peer) => peer.ready()));
    await mount();
    await until('the namespace', () =>
      run('ls', [join(cluster.peer(0).mountPath, 'v')]).then(
        () => true,
        () => false,
      ),
    );
  }

  const on = (host: number, ...names: string[]): string =>
    join(cluster.peer(host).mountPath, 'v', ...names);

  function expectComplete(host: number, name: string, acknowledged: number): void {
    const lines = readFileSync(on(host, name, 'log'), 'utf8').split('\n');
    const expected = Array.from({ length: acknowledged }, (_, i) => `line ${i + 1}`);
    expect(lines.slice(0, acknowledged)).toEqual(expected);
    for (let i = 10; i <= acknowledged; i += 10) {
      const bytes = readFileSync(on(host, name, `file-${i}`));
      expect(bytes.equals(Buffer.alloc(100_000, `${i},`))).toBe(true);
    }
  }

  it.each([1, 2])('loses nothing that was acknowledged (time %i)', async (round) => {
    const names = HOSTS.map((host) => `round-${round}-of-${host}`);
    const writers = names.map(
      (name, host) => new Acknowledger(process.execPath, [WRITER, on(host, name)]),
    );
    await Promise.all(writers.map((writer) => writer.atLeast(25 * round)));
    await powerFails();
    // A call under way is waited for, so that they end when there is a quorum again.
    const ended = writers.map((writer) => writer.kill());
    await powerIsBack();
    await Promise.all(ended);
    for (const host of HOSTS) {
      for (const [at, name] of names.entries())
        expectComplete(host, name, writers[at]?.acknowledged.length ?? 0);
    }
    // What was there in earlier rounds is there still, and nothing stands in the way of more.
    expect(readdirSync(on(0)).length).toBe(HOSTS.length * round);
  });

  it('loses no small synced write that only intent logs have, when the mount is gone too', async () => {
    const path = join(await cluster.volume('small'), 'log');
    const writer = cluster.peer(0);
    const daemon = await writer.mountDaemonPid();
    let synced = '';
    const append = (): void => {
      const line = `line at ${synced.length}\n`;
      appendFileSync(path, line, { flush: true });
      synced += line;
    };
    await until('a sync that the shard does not have yet', async () => {
      append();
      return (await writer.mountMetric('holdfast_mount_unsent_changes')) > 0;
    });
    append();
    process.kill(daemon, 'SIGSTOP');
    await powerFails();
    await writer.loseMount();
    await powerIsBack(() => writer.startMount());
    expect(await run('cat', [path])).toMatchObject({ stdout: synced });
  });
});
