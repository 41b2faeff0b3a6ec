/** Refuses to empty or forget a peer where that would endanger data. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  bytesText,
  HoldfastError,
  isEmpty,
  notEmptyText,
  type PeerNumber,
  type PeerRecord,
  takesData,
} from '@holdfast/protocol';
import { absentText, type FindAbsentData } from '@holdfast/repair';
import { mayHaveOnlyLog, mayVoteIn } from '../health/shard-members.ts';
import type { ClusterStatus } from '../health/status.ts';

/** Milliseconds that a peer may be silent until it has to be known as down, and between two looks. */
const SILENT_MS_MAX = 15_000;
const LOOK_MS = 500;

/** What tells whether a peer is still needed. */
export interface RemovalFacts {
  readonly status: () => Promise<ClusterStatus>;
  readonly findAbsent: FindAbsentData;
}

/** Throws CONFLICT when a peer may have something that no other has, in the ways that the registry cannot see. */
export async function refuseForgetting(
  { status, findAbsent }: RemovalFacts,
  peer: PeerNumber,
  signal: AbortSignal,
): Promise<void> {
  // Wait for this peer too. If it has just died, these checks would skip it as up, and the registry would then remove it as down.
  const known = await statusOfAll(status);
  refuseWhileCopying(known, peer);
  refuseWhileVoting(known, peer);
  const record = known.nodes.find(({ number }) => number === peer);
  // The registry refuses the others.
  if (record !== undefined && record.state !== 'up' && record.isWitness !== true)
    await refuseLastCopies(findAbsent, record, signal);
}

/** Throws CONFLICT when a shard works only with this peer's vote. No force helps: the shard could never agree on other members. */
export function refuseEndingMajority({ nodes, shards }: ClusterStatus, number: PeerNumber): void {
  const running = nodes.filter(({ epoch }) => epoch !== undefined);
  const peer = running.find((node) => node.number === number);
  // The registry refuses the last peer, and says so.
  if (peer === undefined || nodes.length === 1) return;
  const stuck = shards.find(({ members }) => {
    const others = running.filter((node) => node !== peer && members.includes(node.number));
    return members.includes(number) && 2 * others.length <= members.length;
  });
  if (stuck === undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    `shard ${stuck.shard} has no majority without '${peer.name}', and could stop for good: start or remove the peers that are down, and wait until 'holdfast node drain ${peer.name}' has ended`,
  );
}

/** Throws CONFLICT unless other peers say that they have all that this one may have. */
async function refuseLastCopies(
  findAbsent: FindAbsentData,
  { number, name, state }: PeerRecord,
  signal: AbortSignal,
): Promise<void> {
  const absent = await findAbsent(signal, number).catch((cause: Error) => {
    throw new HoldfastError(
      'CONFLICT',
      `it is not known whether '${name}' has the only copy of some data (${cause.message}): see 'holdfast status' and try again, or force it (--force)`,
      { cause },
    );
  });
  if (absent.length === 0) return;
  const first = state === 'draining' ? 'keep it running with all its disks' : 'start it';
  throw new HoldfastError(
    'CONFLICT',
    `'${name}' may have the only copy of ${absentText(absent)}, which no other running peer has: ${first} and wait until 'holdfast status' shows no missing copies, or give that data up (--force)`,
  );
}

/** Throws CONFLICT unless all shards work without a peer. The registry knows only which voters are wanted. */
function refuseWhileVoting({ nodes, shards }: ClusterStatus, number: PeerNumber): void {
  const peer = nodes.find((node) => node.number === number);
  // The registry refuses these, and says more.
  if (peer === undefined || peer.state === 'up') return;
  if (peer.state === 'draining' && peer.left !== undefined && !isEmpty(peer.left))
    throw new HoldfastError('CONFLICT', notEmptyText(peer.name, peer.left));
  if (mayHaveOnlyLog(shards, number))
    throw new HoldfastError(
      'CONFLICT',
      `'${peer.name}' may have synced writes of a mount that has stopped: try again in a minute; if this stays, start that peer, or give them up (--force)`,
    );
  const stuck = shards
    .filter((shard) => mayVoteIn(shard, number))
    .find(({ leader }) => leader === 0 || leader === number);
  if (stuck === undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    `shard ${stuck.shard} has no leader without '${peer.name}', which may have the only copy of its metadata: start the peers that are down and try again, or force it (--force)`,
  );
}

/**
 * The status when each peer, except `but`, has answered, or is known to be down: one that died a moment ago still counts
 * as up, and would be relied on. Throws CONFLICT when a peer stays silent.
 */
export async function statusOfAll(
  status: () => Promise<ClusterStatus>,
  but?: PeerNumber,
): Promise<ClusterStatus> {
  const deadline = performance.now() + SILENT_MS_MAX;
  for (;;) {
    const known = await status();
    const silent = known.nodes.find(
      ({ number, state, epoch }) => number !== but && state === 'up' && epoch === undefined,
    );
    if (silent === undefined) return known;
    if (performance.now() > deadline)
      throw new HoldfastError(
        'CONFLICT',
        `peer '${silent.name}' does not answer, and may have the only other copies of some data: look after it first, or force it (--force)`,
      );
    await sleep(LOOK_MS);
  }
}

/** Throws CONFLICT when the other peers cannot take what a peer has. */
export function refuseWithoutSpace({ nodes }: ClusterStatus, number: PeerNumber): void {
  const peer = nodes.find((node) => node.number === number);
  // Asked for before: the others have part of its data by now, and less space for that.
  if (peer?.isDrained === true) return;
  const usedBytes = peer?.space?.usedBytes ?? 0;
  const keepers = nodes.filter((node) => node.number !== number && takesData(node));
  const freeBytes = keepers.reduce((sum, { space }) => sum + (space?.freeBytes ?? 0), 0);
  // When no other peer is up, the registry refuses with a better message.
  if (usedBytes <= freeBytes || keepers.length === 0) return;
  throw new HoldfastError(
    'CONFLICT',
    `the peer has ${bytesText(usedBytes)}, and all others together have space for ${bytesText(freeBytes)}: add a peer or a disk first, or force it (--force)`,
  );
}

/**
 * Throws CONFLICT when one of the other peers has no space for its part. `copies`: the numbers of copies that volumes have. It
 * is not known how much data has which, so it is refused only when it would be for each of them.
 */
export function refuseOverfilling(
  status: ClusterStatus,
  number: PeerNumber,
  copies: Iterable<number>,
): void {
  const reasons = [...copies].map((count) => whyOverfilled(status, number, count));
  if (reasons.length > 0 && !reasons.includes(undefined))
    throw new HoldfastError(
      'CONFLICT',
      `${reasons[0]}: add a peer or a disk first, or force it (--force)`,
    );
}

/** Data is shared out by weight, but no peer gets two copies of a chunk: so a small peer may get far more than its weight says. */
function whyOverfilled(
  { nodes }: ClusterStatus,
  number: PeerNumber,
  copies: number,
): string | undefined {
  const peer = nodes.find((node) => node.number === number);
  if (peer?.space === undefined || peer.isDrained === true) return undefined;
  const keepers = nodes
    .filter((node) => node !== peer && takesData(node))
    .sort((a, b) => b.weight - a.weight);
  const leavingBytes = peer.space.usedBytes;
  let bytes = keepers.reduce((sum, { space }) => sum + (space?.usedBytes ?? 0), leavingBytes);
  let weights = keepers.reduce((sum, { weight }) => sum + weight, 0);
  const oneCopyBytes = bytes / Math.min(copies, keepers.length + 1);
  for (const { name, weight, space } of keepers) {
    const shareBytes = Math.min(oneCopyBytes, (bytes * weight) / weights);
    bytes -= shareBytes;
    weights -= weight;
    const moreBytes = Math.round(Math.min(leavingBytes, shareBytes - (space?.usedBytes ?? 0)));
    if (space !== undefined && moreBytes > space.freeBytes)
      return `peer '${name}' would get about ${bytesText(moreBytes)} more, and has space for ${bytesText(space.freeBytes)}`;
  }
  return undefined;
}

/**
 * Throws CONFLICT when a peer is away, and a volume does not have its new number of copies yet. The registry knows only
 * the number that is wanted, and would take the peer's copies for spare ones.
 */
export function refuseWhileCopying(
  { nodes, copyChanges }: ClusterStatus,
  number: PeerNumber,
): void {
  const peer = nodes.find((node) => node.number === number);
  if (peer?.state !== 'down' && peer?.state !== 'out') return;
  if (peer.left !== undefined && isEmpty(peer.left)) return;
  const up = new Set(nodes.filter(({ state }) => state === 'up').map(({ name }) => name));
  const change = copyChanges.find(
    ({ missingBytes, uncounted }) => missingBytes > 0 || uncounted.some((name) => up.has(name)),
  );
  if (change === undefined) return;
  throw new HoldfastError(
    'CONFLICT',
    `volume '${change.volume}' does not have its new number of copies yet, and '${peer.name}' may have the only copy of a part of it: wait ('holdfast volume inspect' shows what is left), start that peer, or force it (--force)`,
  );
}
