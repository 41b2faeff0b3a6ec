// @module-tag long
/** A cluster of one host has nobody to ask when its disk returns something wrong. */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DamagedCluster } from '../damage/damaged-cluster.ts';
import { LAUNCHER } from '../demo/launcher.ts';
import { type LocalCluster, startLocalCluster } from '../demo/local-cluster.ts';

const SEEDS = [1, 2, 3, 4];
/** All but the segments: of the bytes of files there is one copy only. */
const PARTS = ['state', 'system', 'log', 'identity', 'map', 'index'] as const;

describe('the only peer of a cluster', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 1 });
    // The mount has read the identity when it answers.
    await stat(await cluster.volume('v'));
  });
  afterAll(() => cluster.close());

  it("starts with 'holdfast run' though a file of its identity is gone", async () => {
    const peer = cluster.peer(0);
    await peer.stopNode();
    rmSync(join(peer.dataDirectory, 'identity', 'identity.json'));
    // With /etc/holdfast in memory: this machine is not to remember the peer.
    const script = 'mkdir -p /etc/holdfast && mount -t tmpfs none /etc/holdfast && exec "$@"';
    const args = ['--data', peer.dataDirectory, 'run', '--no-mount', '--no-driver', '--no-backups'];
    const run = spawn('unshare', ['-m', 'sh', '-c', script, 'sh', LAUNCHER, ...args], {
      stdio: 'ignore',
    });
    await Promise.race([peer.ready(), once(run, 'exit').then(() => assert.fail('it ended'))]);
    run.kill('SIGTERM');
    await once(run, 'exit');
    peer.startNode();
    await peer.ready();
  });

  it('has all names and bytes after bits of its disk flipped and ends of files are gone', async () => {
    const damaged = await DamagedCluster.of(cluster, 'v', 1);
    const told: string[] = [];
    for (const seed of SEEDS) {
      const blow = { seed, parts: PARTS, tell: (what: string) => told.push(what) };
      expect([told, await damaged.strike(blow)]).toEqual([told, []]);
    }
  });
});
