// @module-tag long
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../packages/rpc/src/testing/free-ports.ts';
import { type LocalCluster, LocalPeer, startLocalCluster, until } from '../demo/local-cluster.ts';

interface Node {
  readonly number: number;
  readonly name: string;
  readonly state: string;
  readonly left?: { readonly partitions: number; readonly shards: number };
}

/** Puts an ssh before that of the system, which leads to a peer of this machine; answers whether its service was started. */
function reachBySsh(root: string, { name, port, dataDirectory }: LocalPeer): () => boolean {
  const bin = join(root, 'bin');
  const started = join(root, 'started');
  const place = `HOLDFAST_NAME=${name} HOLDFAST_ADDRESS=127.0.0.1 HOLDFAST_PORT=${port} HOLDFAST_DATA=${dataDirectory}`;
  mkdirSync(bin);
  const programs = {
    ssh: `shift 2; ${place} exec sh -c "$*"`,
    systemctl: `[ "$1" = cat ] || touch ${started}`,
  };
  for (const [program, lines] of Object.entries(programs))
    writeFileSync(join(bin, program), `#!/bin/sh\n${lines}\n`, { mode: 0o755 });
  const launcher = fileURLToPath(new URL('../../bin', import.meta.url));
  process.env['PATH'] = [bin, launcher, process.env['PATH']].join(':');
  return () => existsSync(started);
}

describe('a host that is taken out for maintenance', () => {
  let cluster: LocalCluster;
  const nodes = async (): Promise<readonly Node[]> =>
    JSON.parse(await cluster.peer(3).holdfast('--json', 'node', 'ls')) as Node[];

  beforeAll(async () => {
    cluster = await startLocalCluster({ peers: 3 });
  });
  afterAll(async () => {
    await cluster?.close();
  });

  it('gives data and leadership away first, and is missed by nobody', async () => {
    const [first] = cluster.peers;
    await cluster.untilThreeMembers();
    await expect(first?.holdfast('node', 'drain', 'h1')).rejects.toThrow(
      /only 2 of at least 3 peers.*add a peer first/,
    );
    expect(await first?.holdfast('node', 'drain', 'h3', '--force')).toMatch(
      /no peer can take its shards: add a peer/,
    );
    await first?.holdfast('node', 'activate', 'h3');
    await cluster.addPeer();
    await cluster.untilSettled();
    const volume = await cluster.volume('v', 3);
    const content = randomBytes(9_000_000);
    await fs.writeFile(join(volume, 'f'), content);

    await cluster.peer(3).holdfast('node', 'drain', 'h1');
    await cluster.peer(3).holdfast('node', 'activate', 'h1');
    await cluster.untilSettled();
    // Just now it counted as up, and could have the only other copies.
    await cluster.peer(1).killNode();
    await expect(cluster.peer(3).holdfast('node', 'drain', 'h1')).rejects.toThrow(/'h2' is down/);
    cluster.peer(1).startNode();
    await cluster.untilSettled();
    const said = await cluster.peer(3).holdfast('node', 'drain', 'h1');
    expect(said).toMatch(/^peer h1 is empty/);
    const [drained] = await nodes();
    expect(drained).toMatchObject({ state: 'draining', left: { partitions: 0, shards: 0 } });
    for (const shard of [0, 1, 2]) expect((await cluster.leaderOfShard(shard)).name).not.toBe('h1');

    // For good, and with one of the others: what it had is there twice.
    await first?.stop();
    await cluster.peer(3).holdfast('node', 'rm', 'h1');
    expect((await nodes()).map(({ name }) => name)).toEqual(['h2', 'h3', 'h4']);
    first?.startNode();
    await until('h1 says that it is refused', async () => {
      const said = await first?.holdfast('--json', 'status').catch(() => '');
      return said?.includes('"host.refused"') === true;
    });
    await first?.stop();
    await cluster.peer(1).stopMount();
    await cluster.peer(1).killNode();
    const copy = await fs.readFile(join(cluster.peer(2).mountPath, 'v', 'f'));
    const digest = (bytes: Buffer): string => createHash('sha256').update(bytes).digest('hex');
    expect(digest(copy)).toBe(digest(content));
  });

  it('is gone for good: one command has a new one take its place', async () => {
    const old = cluster.peer(3);
    await expect(old.holdfast('node', 'replace', 'h3')).rejects.toThrow(/'h3' is alive/);
    await old.holdfast('volume', 'create', 'thin', '--replicas', '1');
    await expect(old.holdfast('node', 'replace', 'h2')).rejects.toThrow(/'thin' has one copy only/);
    await old.holdfast('volume', 'rm', 'thin', '--force');
    await expect(old.holdfast('node', 'rm', 'h2')).rejects.toThrow(/'thin' in the trash has one/);
    await old.holdfast('trash', 'empty');

    const port = await freePorts();
    const successor = new LocalPeer(cluster.root, 5, { port, discovery: false });
    cluster.peers.push(successor);
    const isStarted = reachBySsh(cluster.root, successor);
    const replacing = old.holdfast('node', 'replace', 'h2', '--ssh', 'root@h5');
    const started = until('h5 is to start', isStarted).then(() => successor.startNode());
    await Promise.all([replacing, started]);
    expect(await replacing).toMatch(/^peer h5 has taken the place of h2/);
    expect((await nodes()).map(({ name }) => name)).toEqual(['h3', 'h4', 'h5']);
    expect(await successor.metric('holdfast_chunks_stored')).toBeGreaterThan(0);
  });
});
