/** What a start, `status`, `fsck` and the removal of a snapshot cost in a cluster that has many volumes and files. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ClusterClient } from '@holdfast/client';
import { latency } from '@holdfast/host/bench/figures';
import { type NodeReference, ROOT_INODE } from '@holdfast/protocol';
import { mapInParallel } from '@holdfast/runtime';
import type { LocalCluster } from '../demo/local-cluster.ts';
import type { Cell } from './against/table.ts';
import { cpuMs } from './cpu.ts';

const CALLER = { uid: 0, gid: 0, pid: 0, requestId: 0 };
const FILE = { kind: 'file', mode: 0o644, rdev: 0, target: '', exclusive: true } as const;
const WRITE = { append: false, killPrivileges: false };
const [SMALL, LARGE] = [Buffer.alloc(1024, 'y'), Buffer.alloc(40_000, 'z')];
const FILES_PER_DIRECTORY = 100;
const VOLUMES = 500;
/** Milliseconds after a start in which a peer still checks its state and compares its chunks. */
const STARTING_MS = 15_000;
/** Milliseconds for which the shards must have applied no entry. Their garbage collection pauses for less. */
const QUIET_MS = 5_000;
const STATUS_CALLS = 20;

type Cells = Readonly<Record<string, Cell>>;

/** A new cluster, then with 500 volumes, then with files too: two thirds of them in the volume that loses its snapshot. */
export async function* byAge(
  cluster: LocalCluster,
  files: number,
): AsyncGenerator<readonly [string, Cells]> {
  const fill = (volumes: number, filesOf: (volume: number) => number) =>
    withClient(cluster, (client) =>
      mapInParallel([...Array(volumes).keys()], 8, (at) =>
        addFiles(client, `v${at}`, 'd', filesOf(at)),
      ),
    );
  await fill(1, () => 0);
  yield ['1 volume', await measureAge(cluster)];
  await fill(VOLUMES, () => 0);
  yield [`${VOLUMES} volumes`, await measureAge(cluster)];
  await fill(VOLUMES, (at) => Math.round(at === 0 ? (2 * files) / 3 : files / 3 / (VOLUMES - 1)));
  const aged = { ...(await measureAge(cluster)), ...(await measureRemoval(cluster, 'v0')) };
  yield [`and ${files.toLocaleString('en')} files`, aged];
}

async function withClient(
  cluster: LocalCluster,
  use: (client: ClusterClient) => Promise<unknown>,
): Promise<void> {
  const client = await ClusterClient.connect({ dataDirectory: cluster.peer(0).dataDirectory });
  await use(client).finally(() => client.close());
}

/** Processor time of all peers. */
async function costOf({ peers }: LocalCluster, work: () => Promise<unknown>): Promise<number> {
  const usedMs = (): number => peers.reduce((sum, { nodePid = 0 }) => sum + cpuMs(nodePid), 0);
  const beforeMs = usedMs();
  await work();
  return usedMs() - beforeMs;
}

async function appliedEntries(cluster: LocalCluster): Promise<number> {
  const { shards } = await cluster.peer(0).status();
  return shards.reduce((sum, { shard, applied }) => sum + (shard === 0 ? 0 : applied), 0);
}

/** Waits until background work has ended. Returns the entries that the volume shards have applied. */
async function untilQuiet(cluster: LocalCluster): Promise<number> {
  for (let before = -1; ; await sleep(QUIET_MS)) {
    const entries = await appliedEntries(cluster);
    if (entries === before) return entries;
    before = entries;
  }
}

async function measureAge(cluster: LocalCluster): Promise<Cells> {
  await untilQuiet(cluster);
  const peer = cluster.peer(2);
  await peer.stopNode();
  peer.startNode();
  await peer.ready();
  const readyMs = cpuMs(peer.nodePid ?? 0);
  await sleep(STARTING_MS);
  const startedMs = cpuMs(peer.nodePid ?? 0);
  await cluster.untilSettled();
  const statusMs = await costOf(cluster, async () => {
    for (let call = 0; call < STATUS_CALLS; call++) await peer.status();
  });
  return {
    'start of a peer until it is ready, processor time': latency(readyMs),
    'its next 15 s, the same': latency(startedMs - readyMs),
    '`status`, processor time of all peers': latency(statusMs / STATUS_CALLS),
    '`volume ls`, the same': latency(await costOf(cluster, () => peer.holdfast('volume', 'ls'))),
    '`fsck`, the same': latency(await costOf(cluster, () => peer.holdfast('fsck'))),
  };
}

/** Of a snapshot that alone has all files of a volume, until its records are gone. Chunks are deleted later. */
async function measureRemoval(cluster: LocalCluster, volume: string): Promise<Cells> {
  const peer = cluster.peer(0);
  await peer.holdfast('snapshot', 'create', `${volume}@large`);
  let files = 0;
  await withClient(cluster, async (client) => {
    files = await removeFiles(client, volume);
  });
  let entries = -(await untilQuiet(cluster));
  const ms = await costOf(cluster, async () => {
    await peer.holdfast('snapshot', 'rm', `${volume}@large`);
    entries += await untilQuiet(cluster);
  });
  return {
    'removal of a snapshot, the same for each file': latency(ms / files),
    'its entries in the log': { value: (1000 * entries) / files, unit: 'for 1,000 files' },
  };
}

/** Makes a volume if it is missing, and files in directories that are named by a prefix and a number. */
async function addFiles(
  client: ClusterClient,
  volume: string,
  prefix: string,
  files: number,
): Promise<void> {
  const { number } = await client.volumes.create(volume, {});
  const fileSystem = client.fileSystem();
  const root: NodeReference = { volume: number, ino: ROOT_INODE };
  await client.inBulk(number, async () => {
    let directory = root;
    for (let at = 0; at < files; at++) {
      if (at % FILES_PER_DIRECTORY === 0) {
        // Only a client that reads is offered a write delegation.
        await fileSystem.getAttributes(root, CALLER);
        const options = { ...FILE, kind: 'directory', mode: 0o755 } as const;
        directory = (await fileSystem.create(root, `${prefix}${at}`, options, CALLER)).node;
      }
      const { node } = await fileSystem.create(directory, `f${at}`, FILE, CALLER);
      await fileSystem.write(node, 0, at % 50 === 0 ? LARGE : SMALL, WRITE, CALLER);
    }
  });
}

/** Removes all files of a volume, and returns their number. */
async function removeFiles(client: ClusterClient, volume: string): Promise<number> {
  const { number } = await client.volumes.create(volume, {});
  const fileSystem = client.fileSystem();
  let files = 0;
  const empty = async (directory: NodeReference): Promise<void> => {
    for (let isEmpty = false; !isEmpty;) {
      const { entries, end } = await fileSystem.readDirectory(directory, 0, 256, CALLER);
      for (const { name, node, attributes } of entries) {
        if (attributes.kind === 'directory') {
          await empty(node);
          await fileSystem.removeDirectory(directory, name, CALLER);
        } else {
          await fileSystem.unlink(directory, name, CALLER);
          files += 1;
        }
      }
      isEmpty = end;
    }
  };
  await client.inBulk(number, () => empty({ volume: number, ino: ROOT_INODE }));
  return files;
}
