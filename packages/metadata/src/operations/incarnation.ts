/** Brings a shard into the cluster's new incarnation, after a recovery from a lost majority. */
import {
  HoldfastError,
  LIMITS,
  type Operation,
  type OperationAnswer,
  type VolumeNumber,
} from '@holdfast/protocol';
import { treeAfter } from '../content/chunk-use.ts';
import { type Context, changeVolume } from '../context.ts';
import { liveSessionsKey, volumeKey } from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { LIVE_SESSIONS } from '../format/shard-records.ts';
import { changeCounters, countersOf } from '../sessions/counters.ts';
import { homeOf, presentTree } from '../snapshots/trees.ts';
import type { StateReader, StateSource } from '../state/state.ts';
import { Transaction } from '../state/transaction.ts';

/**
 * How far each volume's counters jump. Kernels still know inodes that only the lost hosts had, and
 * backups and send streams identify a snapshot by its generation.
 */
const SKIPPED = { inodes: 2 ** 30, generations: 2 ** 20 } as const;

/** See 'enter-incarnation'. */
export function enterIncarnation(
  { transaction }: Context,
  { incarnation, volumes }: Extract<Operation, { op: 'enter-incarnation' }>,
): OperationAnswer {
  if (incarnation <= countersOf(transaction).incarnation) return {};
  if (transaction.read(LIVE_SESSIONS, liveSessionsKey())?.ordinals.length)
    throw new HoldfastError('CONFLICT', 'sessions of the earlier incarnation are still open');
  for (const home of volumes) {
    const volume = presentTree(transaction, home);
    const record = transaction.read(VOLUME, volumeKey(volume));
    if (record === undefined) continue;
    const nextInode = record.nextInode + SKIPPED.inodes;
    const generation = record.generation + SKIPPED.generations;
    changeVolume({ transaction, volume }, { nextInode, generation });
  }
  changeCounters(transaction, { incarnation });
  return {};
}

/** The incarnation of the cluster that the shard has entered; 0 if it was never recovered. */
export function incarnationOf(state: StateReader): number {
  return countersOf(new Transaction(state)).incarnation;
}

/** The numbers of the volumes that have records in the shard, ascending. Some may be destroyed. */
export async function volumesIn(state: StateSource): Promise<VolumeNumber[]> {
  const volumes = new Set<VolumeNumber>();
  let tree = await treeAfter(state, 0 as VolumeNumber);
  for (; tree !== undefined; tree = await treeAfter(state, tree)) volumes.add(homeOf(state, tree));
  // Copies of snapshots in other shards have higher numbers, and belong to no volume here.
  return [...volumes].filter((volume) => volume <= LIMITS.volumesMax).sort((a, b) => a - b);
}
