/** `pnpm bench --shards`: what idle peers cost, and how the leaders share the work, with 3 and with 9 peers. */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { callAdmin } from '../demo/call-api.ts';
import { type LocalCluster, startLocalCluster, until } from '../demo/local-cluster.ts';
import { cpuMs } from './cpu.ts';

/** Volumes for each peer. */
const VOLUMES = 10;
/** Files that are written and synced in each volume. They are too large for intent logs, so the leader commits each. */
const CHANGES = 5;
const CONTENT = Buffer.alloc(300_000, 'x');

/** What was measured with so many peers. Lists have one figure for each peer. */
export interface ShardFigures {
  readonly peers: number;
  readonly volumeShards: number;
  readonly replicas: readonly number[];
  readonly shardsLed: readonly number[];
  /** Per cent of one core. */
  readonly idlePercent: readonly number[];
  readonly idleMeanPercent: number;
  /** The share of all commits that a peer has proposed as a leader, per cent. */
  readonly commitPercent: readonly number[];
}

/** Starts a cluster, and watches it for `idleMs` after as long a rest. */
export async function measureShards(peers: number, idleMs: number): Promise<ShardFigures> {
  const cluster = await startLocalCluster({ peers, mounts: false, discovery: true });
  try {
    await cluster.untilSettled();
    await untilSpread(cluster);
    await sleep(idleMs);
    const idlePercent = await idleOf(cluster, idleMs);
    const commitPercent = await commitsOf(cluster);
    const { shards, nodes } = await cluster.peer(0).status();
    return {
      peers,
      volumeShards: shards.length - 1,
      replicas: nodes.map(
        ({ number }) => shards.filter(({ members }) => members.includes(number)).length,
      ),
      shardsLed: nodes.map(({ number }) => shards.filter(({ leader }) => leader === number).length),
      idlePercent: idlePercent.map(rounded),
      idleMeanPercent: rounded(sum(idlePercent) / peers),
      commitPercent: commitPercent.map(rounded),
    };
  } finally {
    await cluster.close();
  }
}

/** Leaders move every ten seconds, and not to a peer that has stalled within the last minute. */
function untilSpread(cluster: LocalCluster): Promise<void> {
  return until('leaders that are spread', async () => {
    const { shards } = await cluster.peer(0).status();
    const led = (peer: number): number => shards.filter(({ leader }) => leader === peer).length;
    return shards.every(({ leader, members }) =>
      members.every((one) => led(one) + 2 > led(leader)),
    );
  });
}

async function idleOf({ peers }: LocalCluster, idleMs: number): Promise<number[]> {
  const used = (): number[] => peers.map(({ nodePid = 0 }) => cpuMs(nodePid));
  const [before, beganMs] = [used(), performance.now()];
  await sleep(idleMs);
  const tookMs = performance.now() - beganMs;
  return used().map((ms, at) => (100 * (ms - (before[at] ?? 0))) / tookMs);
}

/** Makes volumes, and the same changes in each. */
async function commitsOf(cluster: LocalCluster): Promise<number[]> {
  const first = cluster.peer(0);
  const names = Array.from({ length: VOLUMES * cluster.peers.length }, (_, at) => `volume-${at}`);
  for (const name of names) await callAdmin(first, 'POST', '/v1/volumes', { name });
  await first.startMount();
  const proposed = () =>
    Promise.all(cluster.peers.map((peer) => peer.metric('holdfast_raft_propose_seconds_count')));
  const before = await proposed();
  for (const name of names)
    for (let change = 0; change < CHANGES; change++) {
      const path = join(first.mountPath, name, `${change}`);
      await writeFile(path, CONTENT, { flush: true });
    }
  const counts = (await proposed()).map((count, at) => count - (before[at] ?? 0));
  return counts.map((count) => (100 * count) / sum(counts));
}

function sum(values: readonly number[]): number {
  return values.reduce((all, value) => all + value, 0);
}

function rounded(value: number): number {
  return Number(value.toFixed(2));
}
