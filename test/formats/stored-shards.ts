/** Reads the logs and states of a stopped peer's shards. */
import { deepStrictEqual } from 'node:assert';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { type ShardId, SYSTEM_SHARD } from '@holdfast/protocol';
import { type StateMachine, shardLogs, Wal } from '../../packages/consensus/src/index.ts';
import { VolumeShard } from '../../packages/shard/src/shard.ts';
import { SystemShard } from '../../packages/shard/src/system/system-shard.ts';
import { LevelState, LevelStore } from '../../packages/state-store/src/index.ts';

type Machine = (shard: ShardId) => Promise<StateMachine>;

/** Calls `work` with the state machines in a folder `state`, which is made if it is absent. */
async function withMachines(
  state: string,
  work: (machine: Machine) => Promise<void>,
): Promise<void> {
  mkdirSync(state, { recursive: true });
  const system = await SystemShard.open(join(state, 'system'));
  const store = await LevelStore.open(join(state, 'volumes'), {});
  try {
    await work(async (shard) =>
      shard === SYSTEM_SHARD ? system : new VolumeShard(await LevelState.open(store, shard)),
    );
  } finally {
    await Promise.all([system.close(), store.close()]);
  }
}

function openWal(root: string): Promise<Wal> {
  const onFatal = (error: unknown): never => {
    throw error;
  };
  return Wal.open({ disk: join(root, 'data/raft/wal'), onFatal });
}

/** What tells whether two replicas have diverged. */
function fingerprint(machine: StateMachine): unknown {
  if (machine instanceof VolumeShard) return machine.state.digest;
  const records = (machine as SystemShard).state.all();
  return Object.fromEntries(
    records.map(({ key, value = [] }) => [key, Buffer.from(value).toString('hex')]),
  );
}

/** Writes the stream of a state transfer for each shard into `root`/transfers. */
export async function writeTransfers(root: string, scratch: string): Promise<void> {
  cpSync(join(root, 'data/state'), scratch, { recursive: true });
  mkdirSync(join(root, 'transfers'));
  const wal = await openWal(root);
  await withMachines(scratch, async (machine) => {
    for (const [shard] of shardLogs(wal)) {
      const pieces = await Readable.from((await machine(shard)).wholeState()).toArray();
      writeFileSync(join(root, 'transfers', String(shard)), Buffer.concat(pieces));
    }
  });
  await wal.close();
}

/**
 * Applies each log from its first entry, and installs each state transfer. Throws unless both give the stored state, byte for byte,
 * as replicas of different builds must. Returns the number of entries of each shard.
 */
export async function replayShards(root: string): Promise<Record<number, number>> {
  const wal = await openWal(root);
  const logs = new Map(shardLogs(wal));
  const stored = new Map<ShardId, { applied: number; print: unknown }>();
  const counts: Record<number, number> = {};
  await withMachines(join(root, 'data/state'), async (machine) => {
    for (const shard of logs.keys()) {
      const opened = await machine(shard);
      stored.set(shard, { applied: opened.applied, print: fingerprint(opened) });
    }
  });
  await withMachines(join(root, 'replayed'), async (machine) => {
    for (const [shard, { applied, print }] of stored) {
      const all = applied === 0 ? [] : logs.get(shard)?.entries(1, applied + 1, Infinity);
      if (typeof all !== 'object') throw new Error(`the log of shard ${shard} is not whole`);
      const fresh = await machine(shard);
      const entries = all.filter(({ kind, data }) => kind === 'normal' && data.length > 0);
      counts[shard] = fresh.apply(entries).length;
      deepStrictEqual(fingerprint(fresh), print, `the log of shard ${shard} gives another state`);
    }
  });
  await withMachines(join(root, 'installed'), async (machine) => {
    for (const [shard, { applied, print }] of stored) {
      const fresh = await machine(shard);
      const stream = Readable.from([readFileSync(join(root, 'transfers', String(shard)))]);
      await fresh.install({ index: applied, term: 1 }, stream);
      deepStrictEqual(
        fingerprint(fresh),
        print,
        `the transfer of shard ${shard} gives another state`,
      );
    }
  });
  await wal.close();
  return counts;
}
