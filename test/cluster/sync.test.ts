import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { keeperCommand } from '@holdfast/fuse-mount/keeper';
import { parseMountinfo } from '@holdfast/protocol';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { spareIdentityPath } from '../../packages/client/src/cluster/spare-identity.ts';
import { syncFileSystem } from '../../packages/file-tree/src/system-calls.ts';
import { readMetrics } from '../../packages/fuse-mount/src/daemon/metrics-socket.ts';
import { killMountDaemon } from '../../packages/host/src/mounts/keeper.ts';
import { daemonPid, keeperPid, mountPoint } from '../../packages/host/src/mounts/mount-point.ts';
import { Acknowledger, command } from '../applications/processes.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { isLinuxFrom } from '../posix/support/linux-version.ts';
import { hangUp, startWholeHost, type WholeHost } from './whole-host.ts';

const DAEMON = fileURLToPath(new URL('../../packages/fuse-mount/src/main.ts', import.meta.url));

/** The mount of a host whose power can be cut. */
class SyncedMount {
  readonly path: string;
  readonly #state: string;
  readonly #keeper: ChildProcess;
  readonly #ended: Promise<unknown>;

  /** `group` is the folder of the control group in which it is started. */
  constructor(cluster: LocalCluster, options: readonly string[] = [], group?: string) {
    const place = fs.mkdtempSync(join(cluster.root, 'host-'));
    this.path = join(place, 'mnt');
    this.#state = join(place, 'state');
    fs.mkdirSync(this.path);
    const { dataDirectory } = cluster.peer(0);
    const args = ['--mountpoint', this.path, '--state', this.#state, '--data', dataDirectory];
    const daemon = [process.execPath, DAEMON, ...args, ...options];
    const enter =
      group === undefined ? [] : ['-ec', 'echo $$ >"$0"/cgroup.procs; exec sh "$@"', group];
    this.#keeper = spawn('sh', [...enter, ...keeperCommand(this.path, this.#state), ...daemon], {
      stdio: 'ignore',
      detached: true,
    });
    this.#ended = once(this.#keeper, 'exit');
    onTestFinished(async () => {
      await this.losePower();
      execFileSync('umount', ['-l', '-c', this.path]);
    });
  }

  /** Opens a new file in each volume; resolves when changes of all of them use write-back. */
  async openWithWriteBack(volumes: readonly string[]): Promise<number[]> {
    await until('the mount', () => fs.existsSync(join(this.#state, 'init.json')));
    const files = volumes.map((volume) => fs.openSync(join(this.path, volume, 'file'), 'w'));
    onTestFinished(async () => {
      await this.losePower();
      await Promise.all(files.map((file) => new Promise((closed) => fs.close(file, closed))));
    });
    const held = new RegExp(`^holdfast_mount_delegated_volumes\\S* ${volumes.length}$`, 'm');
    await until('the volumes to be held', async () => {
      for (const file of files) fs.writeSync(file, 'x', 0);
      return held.test((await readMetrics(this.#state)) ?? '');
    });
    return files;
  }

  /** Nobody reads its state again. */
  async losePower(): Promise<void> {
    if (this.#keeper.signalCode === null) process.kill(-Number(this.#keeper.pid), 'SIGKILL');
    await this.#ended;
  }
}

let cluster: LocalCluster;

beforeAll(async () => {
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  // A volume is kept for the next daemon of a killed one, and a new leader begins that time anew.
  await cluster.peer(1).startMount('--wait', '240000');
  await cluster.untilSettled();
  for (const name of ['a', 'b', 'c', 'open', 'bound', 'typed', 'lost', 'late'])
    fs.mkdirSync(inVolume(name));
});
afterAll(() => cluster?.close());

/** A path on the host that only looks. */
function inVolume(...names: string[]): string {
  return join(cluster.peer(1).mountPath, ...names);
}

function startRun(...options: readonly string[]): Promise<WholeHost> {
  return startWholeHost(cluster.peer(2), '--no-driver', ...options);
}

/** The path of a mount's copy of the key. Where /run is a disk the mount keeps it elsewhere, so a file is put there. */
function spareKeyOf(mountPath: string): string {
  const journalDirectory = join(mountPoint(mountPath).stateDirectory, 'session');
  fs.mkdirSync(journalDirectory, { recursive: true });
  fs.appendFileSync(spareIdentityPath(journalDirectory), '');
  return spareIdentityPath(journalDirectory);
}

describe('the end of a mount', () => {
  const WRITE = 'exec 3>>"$0"; while printf x >&3; do echo written; sleep 0.01; done 2>/dev/null';

  /** Ends the mount under a program that keeps writing; resolves to how many bytes the file has more than it was told. */
  async function bytesOver(writer: Acknowledger, volume: string, end: () => unknown) {
    const ended = once(writer.child, 'close');
    onTestFinished(() => writer.kill());
    await writer.atLeast(1);
    await Promise.all([end(), ended]);
    return (await fs.promises.stat(inVolume(volume, 'log'))).size - writer.acknowledged.length;
  }

  it('sends all that a program wrote before it was cut off', async () => {
    const peer = cluster.peer(2);
    await peer.startMount();
    const writer = new Acknowledger('sh', ['-c', WRITE, join(peer.mountPath, 'open', 'log')]);
    const key = spareKeyOf(peer.mountPath);
    // The write that failed may have been done too.
    expect(await bytesOver(writer, 'open', () => peer.stopMount())).toBeOneOf([0, 1]);
    expect(fs.existsSync(key)).toBe(false);
  });

  it('does so at Ctrl-C, which the daemon gets too', { tags: 'long' }, async () => {
    const peer = cluster.peer(2);
    await peer.startMount();
    const path = join(peer.mountPath, 'typed', 'file');
    let text = '';
    await until('a change that is not sent', async () => {
      await fs.promises.appendFile(path, 'x');
      text += 'x';
      return (await peer.mountMetric('holdfast_mount_unsent_changes')) > 0;
    });
    const daemon = await peer.mountDaemonPid();
    process.kill(daemon, 'SIGINT');
    process.kill(peer.keeperPid, 'SIGINT');
    await peer.stopMount();
    expect(await fs.promises.readFile(inVolume('typed', 'file'), 'utf8')).toBe(text);
  });

  it("does so at 'holdfast umount' when the keeper was killed", async () => {
    const peer = cluster.peer(2);
    const volumes = join(cluster.root, 'without-keeper', 'volumes');
    onTestFinished(() => void spawnSync('umount', ['-l', volumes, peer.mountPath]));
    await peer.startMount('--volumes', volumes);
    await fs.promises.writeFile(join(peer.mountPath, 'typed', 'orphan'), 'last words');
    process.kill(peer.keeperPid, 'SIGKILL');
    await peer.stopMount(); // waits until it is gone
    const key = spareKeyOf(peer.mountPath);
    // No process is known for this path, and yet it is not dead.
    await expect(peer.holdfast('umount', volumes)).rejects.toThrow(/nothing of Holdfast/);
    expect(await peer.holdfast('umount', peer.mountPath)).toMatch(/^unmounted/);
    expect(fs.existsSync(key)).toBe(false);
    expect(await fs.promises.readFile(inVolume('typed', 'orphan'), 'utf8')).toBe('last words');
    expect(fs.readFileSync('/proc/mounts', 'utf8')).not.toContain(volumes);
  });

  it("does so for a container too, when 'holdfast run' is stopped", { tags: 'long' }, async () => {
    // Another address of the loopback, so that the port is free.
    const metrics = `127.0.0.2:${cluster.peer(2).port + 4}`;
    const { run, mountPath } = await startRun('--mount-metrics', metrics);
    await until("the mount's metrics", async () => {
      const response = await fetch(`http://${metrics}/metrics`).catch(() => undefined);
      return (await response?.text())?.includes('holdfast_mount_request_seconds') === true;
    });
    const container = ['-t', String(run.pid), '-m', 'unshare', '-m', 'sh', '-c', WRITE];
    const writer = new Acknowledger('nsenter', [...container, join(mountPath, 'bound', 'log')]);
    expect(await bytesOver(writer, 'bound', () => run.kill('SIGTERM'))).toBeOneOf([0, 1]);
  });

  it("does so when 'holdfast run' is stopped after the keeper was killed", {
    tags: 'long',
  }, async () => {
    const { run, stopped, mountPath } = await startRun();
    await fs.promises.writeFile(`/proc/${run.pid}/root${mountPath}/typed/left`, 'last words');
    const mount = mountPoint(mountPath);
    const [keeper, daemon] = [keeperPid(mount), daemonPid(mount)];
    onTestFinished(() => {
      if (daemonPid(mount) !== undefined) process.kill(Number(daemon), 'SIGKILL');
    });
    process.kill(Number(keeper), 'SIGKILL');
    run.kill('SIGTERM');
    await stopped;
    expect(daemonPid(mount)).toBeUndefined();
    expect(await fs.promises.readFile(inVolume('typed', 'left'), 'utf8')).toBe('last words');
  });

  it("does so when 'holdfast run' is stopped while the others are away for 26 s", {
    tags: 'long',
  }, async () => {
    const { run, stopped, mountPath } = await startRun();
    const mount = mountPoint(mountPath);
    const file = await fs.promises.open(`/proc/${run.pid}/root${mountPath}/late/file`, 'w');
    onTestFinished(() => file.close().catch(() => {})); // ENOTCONN
    await until('the volume to be held', async () => {
      await file.write('x', 0);
      const metrics = (await readMetrics(mount.stateDirectory)) ?? '';
      return /^holdfast_mount_delegated_volumes\S* 1$/m.test(metrics);
    });
    const signalOthers = (signal: NodeJS.Signals): void => {
      for (const index of [0, 1]) process.kill(Number(cluster.peer(index).nodePid), signal);
    };
    onTestFinished(() => signalOthers('SIGCONT'));
    await file.sync(); // with something old that is not sent, the write would wait
    signalOthers('SIGSTOP');
    // The first batch waits in their sockets, and is committed without the mount.
    await file.write('first', 0);
    await sleep(400);
    await file.write('last words', 0);
    run.kill('SIGTERM');
    // As the end of its container or unit does.
    const ended = stopped.then(() => killMountDaemon(mount));
    await sleep(26_000);
    signalOthers('SIGCONT');
    await ended;
    expect(await fs.promises.readFile(inVolume('late', 'file'), 'utf8')).toBe('last words');
  });

  it("does so when 'holdfast run' loses its terminal", { tags: 'long' }, async () => {
    const host = await startRun();
    const volume = `/proc/${host.run.pid}/root${host.mountPath}/typed`;
    await fs.promises.writeFile(join(volume, 'hung-up'), 'last words');
    hangUp(host);
    expect(await host.stopped).toEqual([0, null]);
    expect(fs.existsSync(mountPoint(host.mountPath).stateDirectory)).toBe(false);
    expect(await fs.promises.readFile(inVolume('typed', 'hung-up'), 'utf8')).toBe('last words');
  });

  it('leaves nothing where containers get their volumes when it comes before the daemon is ready', async () => {
    const peer = cluster.peer(2);
    const volumes = join(cluster.root, 'for-containers', 'volumes');
    onTestFinished(() => void spawnSync('umount', ['-l', volumes]));
    await peer.startMount('--volumes', volumes);
    await peer.stopMount();
    expect(fs.readFileSync('/proc/mounts', 'utf8')).not.toContain(volumes);
  });
});

describe('sync and syncfs', () => {
  const isTooOld = !isLinuxFrom('6.18');
  const reason = 'before Linux 6.18 no mount of /dev/fuse hears of them';

  it('make what was done to all volumes outlive the host', async (context) => {
    context.skip(isTooOld, reason);
    const mount = new SyncedMount(cluster);
    const volumes = ['a', 'b'];
    const files = await mount.openWithWriteBack(volumes);
    const bytes = randomBytes(2 ** 20 + 100);
    for (const file of files) fs.writeSync(file, bytes, 0, bytes.length, 0);
    await syncFileSystem(files[0]!);
    await mount.losePower();
    for (const volume of volumes) {
      const found = await fs.promises.readFile(inVolume(volume, 'file'));
      expect([volume, found.length, found.equals(bytes)]).toEqual([volume, bytes.length, true]);
    }
  });

  it('end while the login that has started the mount is frozen, as before a suspend', async (context) => {
    context.skip(isTooOld, reason);
    const mounts = parseMountinfo(fs.readFileSync('/proc/self/mountinfo', 'utf8'));
    const groups = mounts.find(({ type }) => type === 'cgroup2')?.mountPoint;
    context.skip(groups === undefined, 'only control groups version 2 are frozen so');
    const login = join(groups!, 'user.slice', `holdfast-test-${process.pid}`);
    const made = fs.mkdirSync(login, { recursive: true });
    const has = (event: string) =>
      fs.readFileSync(join(login, 'cgroup.events'), 'utf8').includes(event);
    onTestFinished(async () => {
      await until('the end of the login', () => has('populated 0'));
      for (const folder of new Set([login, made!])) fs.rmdirSync(folder);
    });
    const mount = new SyncedMount(cluster, [], login);
    const [file] = await mount.openWithWriteBack(['c']);
    fs.writeFileSync(join(login, 'cgroup.freeze'), '1');
    await until('the frozen login', () => has('frozen 1'));
    await syncFileSystem(file!);
    await mount.losePower();
    expect(await fs.promises.readFile(inVolume('c', 'file'), 'utf8')).toBe('x');
  });

  it('end without a quorum, and syncfs with an error', { tags: 'long' }, async (context) => {
    context.skip(isTooOld, reason);
    const mount = new SyncedMount(cluster, ['--wait', '3000']);
    const [file] = await mount.openWithWriteBack(['c']);
    // With something old that is not sent, the write would wait.
    await syncFileSystem(file!);
    const others = cluster.peers.slice(1).map(({ nodePid }) => nodePid!);
    for (const pid of others) process.kill(pid, 'SIGSTOP');
    try {
      fs.writeSync(file!, 'not sent');
      const whole = once(spawn('sync'), 'exit');
      await expect(syncFileSystem(file!)).rejects.toMatchObject({ code: 'DISK_FAILED' });
      expect(await whole).toEqual([0, null]);
    } finally {
      for (const pid of others) process.kill(pid, 'SIGCONT');
    }
  });
});

describe("'holdfast umount' without a quorum", () => {
  it('says that the last changes may be lost', { tags: 'long' }, async () => {
    const peer = cluster.peer(0);
    await peer.startMount('--wait', '3000');
    await until('the volume to be held', async () => {
      await fs.promises.appendFile(join(peer.mountPath, 'lost', 'file'), 'x').catch(() => {});
      return (await peer.mountMetric('holdfast_mount_delegated_volumes')) > 0;
    });
    const file = await fs.promises.open(join(peer.mountPath, 'lost', 'file'), 'a');
    await command('sync', [peer.mountPath]);
    const others = cluster.peers.slice(1).map(({ nodePid }) => nodePid!);
    for (const pid of others) process.kill(pid, 'SIGSTOP');
    try {
      await file.write('not sent');
      await file.close();
      await expect(peer.holdfast('umount', peer.mountPath)).rejects.toThrow(/its last changes/);
    } finally {
      for (const pid of others) process.kill(pid, 'SIGCONT');
    }
    // The next mount begins with a clean record.
    await peer.startMount();
    await peer.holdfast('umount', peer.mountPath);
  });

  it('ends a mount that has never reached a peer, and would wait for ever', async () => {
    await cluster.peer(1).stopMount(); // while it is quick
    await Promise.all(cluster.peers.map((peer) => peer.killNode()));
    const peer = cluster.peer(2);
    await peer.startMount('--wait', '0');
    await peer.holdfast('umount', peer.mountPath);
  });
});
