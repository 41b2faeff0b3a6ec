// @module-tag long
/** Whatever fails, a program on a block volume sees a pause and no error. */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, rmSync, statfsSync } from 'node:fs';
import { open, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';
import { AttachingHost } from './attaching-host.ts';

/** Overwrites the parts of a file in turn, with and without chunks, and syncs each. */
class Writer {
  static readonly #PART_BYTES = 2 ** 20;
  /** What was acknowledged. */
  readonly content = Buffer.alloc(8 * Writer.#PART_BYTES);
  readonly #ended: Promise<void>;
  #rounds = 0;
  #isStopped = false;

  constructor(path: string) {
    this.#ended = this.#write(path);
    this.#ended.catch(() => {}); // thrown by the next call
  }

  async #write(path: string): Promise<void> {
    await using file = await open(path, 'w');
    await file.truncate(this.content.length);
    for (; !this.#isStopped; this.#rounds++) {
      const bytes = randomBytes(this.#rounds % 3 === 0 ? Writer.#PART_BYTES : 4_096);
      const at = (this.#rounds % 8) * Writer.#PART_BYTES;
      await file.write(bytes, 0, bytes.length, at);
      await file.sync();
      bytes.copy(this.content, at);
      // Overwritten bytes keep their space for a while, and the disks are small.
      await sleep(200);
    }
  }

  /** Resolves after six more rounds. Throws the writer's error. */
  async goesOn(): Promise<void> {
    const wanted = this.#rounds + 6;
    await Promise.race([this.#ended, until('the writer', () => this.#rounds >= wanted)]);
  }

  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#ended;
  }
}

describe('a block volume goes on', () => {
  let cluster: LocalCluster;
  let host: AttachingHost;
  let disks: string[];
  let writer: Writer;

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 0, mounts: false });
    disks = ['h1', 'h2', 'h3'].map((name) => join(cluster.root, name, 'data'));
    for (const disk of disks) {
      mkdirSync(disk, { recursive: true });
      execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=768m', 'tmpfs', disk]);
    }
    await cluster.grow(3);
    await cluster.untilThreeMembers();
    host = new AttachingHost(cluster.peer(0));
    await host.start();
    await host.docker('Create', { Name: 'v', Opts: { type: 'block', size: '1G' } });
    writer = new Writer(join(await host.docker('Mount', { Name: 'v', ID: 'c' }), 'file'));
    await writer.goesOn();
  });
  afterAll(async () => {
    await host?.close();
    await cluster?.stop();
    for (const disk of disks) execFileSync('umount', ['--lazy', disk]);
    await cluster?.close();
  });

  async function startAgain(...peers: readonly LocalPeer[]): Promise<void> {
    for (const peer of peers) peer.startNode();
    await Promise.all(peers.map((peer) => peer.ready()));
    await writer.goesOn();
  }

  it('when its mount daemon and its driver are killed', async () => {
    process.kill(await host.peer.mountDaemonPid(), 'SIGKILL');
    await host.stopDriver('SIGKILL');
    await host.startDriver();
    await writer.goesOn();
  });

  it.each(['its own peer', 'its leader'])('when %s is killed', async (which) => {
    const peer = which === 'its leader' ? await cluster.leaderOf('v') : host.peer;
    await peer.killNode();
    await writer.goesOn();
    await startAgain(peer);
  });

  it('after two minutes without a quorum, in which its mount daemon was killed', async () => {
    const others = [cluster.peer(1), cluster.peer(2)];
    await Promise.all(others.map((peer) => peer.killNode()));
    await sleep(60_000);
    process.kill(await host.peer.mountDaemonPid(), 'SIGKILL');
    await sleep(60_000);
    await startAgain(...others);
  });

  it('when full peers have space again', async () => {
    for (const disk of disks) {
      const { bavail, bsize } = statfsSync(disk);
      execFileSync('fallocate', ['-l', String(bavail * bsize - 2 ** 22), join(disk, 'ballast')]);
    }
    await until('a write that waits', () =>
      /request\.postponed.*ENOSPC/.test(host.peer.log('mount')),
    );
    for (const disk of disks) rmSync(join(disk, 'ballast'));
    await writer.goesOn();
  });

  it('and has lost nothing', async () => {
    await writer.stop();
    await host.docker('Unmount', { Name: 'v', ID: 'c' });
    const { number } = JSON.parse(await host.peer.holdfast('--json', 'volume', 'inspect', 'v')) as {
      number: number;
    };
    execFileSync('e2fsck', ['-fn', host.path(`.block-${number}`, 'image')], { stdio: 'pipe' });
    const folder = await host.docker('Mount', { Name: 'v', ID: 'c' });
    expect((await readFile(join(folder, 'file'))).equals(writer.content)).toBe(true);
  });
});
