// @module-tag long
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { Probe } from '../posix/support/probe.ts';

/** Whether a thread of a process waits in the kernel for a page. */
function waitsForPage(pid: number | undefined): boolean {
  const { stdout } = spawnSync('sh', ['-c', `cat /proc/${pid}/task/*/wchan`], { encoding: 'utf8' });
  return /folio_|_page/.test(stdout);
}

describe('a mount daemon that ends while it has the kernel drop a page', () => {
  let cluster: LocalCluster;
  const pathOn = (host: number, volume: string) => join(cluster.peer(host).mountPath, volume, 'f');
  const signalPeers = (signal: NodeJS.Signals): void => {
    for (const { nodePid } of cluster.peers) process.kill(Number(nodePid), signal);
  };

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.untilSettled();
  });
  afterAll(() => cluster?.close());

  /** Freezes the peers, so that a page cannot be written back. Setting the file's times waits for that. */
  async function getStuck(volume: string) {
    await cluster.volume(volume);
    await fs.promises.writeFile(pathOn(1, volume), 'old');
    const [mapper, toucher] = [new Probe(), new Probe()];
    const open = (probe: Probe) => probe.call('open', pathOn(0, volume), fs.constants.O_RDWR);
    const fd = await open(toucher);
    const map = await mapper.call('mmap', await open(mapper), 3);
    await mapper.call('mapped', map, 3);
    const daemon = await cluster.peer(0).mountDaemonPid();
    onTestFinished(async () => {
      signalPeers('SIGCONT');
      // Nothing else would end it after a failure.
      if (waitsForPage(daemon)) spawnSync('umount', ['-f', '-c', cluster.peer(0).mountPath]);
      await Promise.all([mapper.close(), toucher.close()]);
    });
    signalPeers('SIGSTOP');
    let isStored = false;
    const stored = mapper.call('store', map, 0, Buffer.from('new')).then(() => {
      isStored = true;
    });
    // If the page was dropped meanwhile, it cannot be read now, which serves as well.
    await until('the store', () => isStored || waitsForPage(mapper.child.pid));
    const calls = Promise.allSettled([stored, toucher.call('futimes', fd, 1, 1)]);
    await until('a notification that waits', () => waitsForPage(daemon));
    return { daemon, calls, msync: () => mapper.call('msync', map) };
  }

  it.each(['SIGKILL', 'SIGTERM'])(
    'has a successor after %s, and nothing is lost',
    async (signal) => {
      const volume = signal.toLowerCase();
      const { daemon, calls, msync } = await getStuck(volume);
      process.kill(daemon, signal);
      await until('a successor', async () => (await cluster.peer(0).mountDaemonPid()) !== daemon);
      signalPeers('SIGCONT');
      expect(await calls).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }]);
      await msync();
      expect(await fs.promises.readFile(pathOn(1, volume), 'utf8')).toBe('new');
      await until('its last thread to end', () => !fs.existsSync(`/proc/${daemon}`));
    },
  );

  it('is ended by the next mount when its keeper was killed too', async () => {
    const { daemon, calls } = await getStuck('both');
    const peer = cluster.peer(0);
    process.kill(peer.keeperPid, 'SIGKILL');
    process.kill(daemon, 'SIGKILL');
    signalPeers('SIGCONT');
    await peer.stopMount();
    await peer.holdfast('mount', peer.mountPath);
    expect((await calls)[1].status).toBe('rejected');
    expect(await fs.promises.readdir(peer.mountPath)).toContain('both');
    await peer.holdfast('umount', peer.mountPath);
  });
});
