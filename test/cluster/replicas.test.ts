// @module-tag long
import { createHash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';

/** Of every process that is started from here. */
const SETTINGS = { HOLDFAST_REPAIR_INTERVAL: '1s', HOLDFAST_REPAIR_RATE: '8M' };

interface Inspected {
  readonly copying?: { readonly missingBytes: number; readonly uncounted: readonly string[] };
}

describe('a volume with data that is to have another number of copies', () => {
  let cluster: LocalCluster;
  beforeAll(async () => {
    Object.assign(process.env, SETTINGS);
    cluster = await startLocalCluster({ peers: 3 });
    await cluster.untilSettled();
  });
  afterAll(async () => {
    for (const name of Object.keys(SETTINGS)) delete process.env[name];
    await cluster?.close();
  });

  const digest = async (path: string): Promise<string> =>
    createHash('sha256')
      .update(await fs.readFile(path))
      .digest('hex');
  const onLivePeer = async (...args: readonly string[]): Promise<string> => {
    const live = cluster.peers.find(({ nodePid }) => nodePid !== undefined);
    return (live ?? cluster.peer(0)).holdfast(...args);
  };
  const setReplicas = (count: number): Promise<string> =>
    onLivePeer('volume', 'set', 'v', `replicas=${count}`);
  const inspect = async (): Promise<Inspected> =>
    JSON.parse(await onLivePeer('--json', 'volume', 'inspect', 'v')) as Inspected;
  const stored = (): Promise<number[]> =>
    Promise.all(cluster.peers.map((peer) => peer.metric('holdfast_chunks_stored')));

  it('gets them, for its snapshots too, though the leader dies on the way; and gives them up again', async () => {
    const [first] = cluster.peers;
    await first?.holdfast('volume', 'create', 'v', '--replicas', '1');
    const root = join(first?.mountPath ?? '', 'v');
    await fs.writeFile(join(root, 'old'), randomBytes(20_000_000));
    const old = await digest(join(root, 'old'));
    await first?.holdfast('snapshot', 'create', 'v@s');
    await fs.rm(join(root, 'old'));
    await fs.writeFile(join(root, 'new'), randomBytes(9_000_000));
    const present = await digest(join(root, 'new'));
    await first?.holdfast('snapshot', 'create', 'v@t'); // all of it has reached the cluster
    const sum = (await stored()).reduce((all, count) => all + count, 0);

    const away = await cluster.leaderOf('v');
    const onAway = await away.metric('holdfast_chunks_stored');
    await away.killNode();
    await setReplicas(3);
    for (const peer of cluster.peers.filter((other) => other !== away))
      await until('it has the copies of the other peer that is up', async () => {
        return (await peer.metric('holdfast_chunks_stored')) === sum - onAway;
      });
    expect((await inspect()).copying?.uncounted).toContain(away.name);
    away.startNode();
    await away.ready();
    // While that one gets its copies.
    const leader = await cluster.leaderOf('v');
    await leader.killNode();
    leader.startNode();
    await leader.ready();
    await until('nothing is left', async () => (await stored()).every((count) => count >= sum));
    expect(await stored()).toEqual([sum, sum, sum]);

    await setReplicas(1);
    await until('one copy is left', async () => {
      return (await stored()).reduce((all, count) => all + count, 0) === sum;
    });
    await until('all have counted', async () => (await inspect()).copying === undefined);
    const other = join(cluster.peer(1).mountPath, 'v');
    expect(await digest(join(other, 'new'))).toBe(present);
    expect(await digest(join(other, '.snapshots', 's', 'old'))).toBe(old);
  });

  it('does not lose its only copies to a host that joins again with an empty disk', async () => {
    const counts = await stored();
    const fullest = cluster.peer(counts.indexOf(Math.max(...counts)));
    await expect(cluster.rejoin(fullest)).rejects.toThrow(/only copy of .* of volume 'v'/);
  });
});
