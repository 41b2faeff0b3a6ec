/** Lets other peers try this one's address: a peer cannot tell by itself whether it can be reached. */

import { probeBriefly, tryWirePort } from '@holdfast/control/health/closed-ports';
import { HoldfastError, type PeerNumber, type PeerRecord } from '@holdfast/protocol';
import { type Peers, RPC, type RpcServer } from '@holdfast/rpc';
import { type Log, type Workers, withDeadline } from '@holdfast/runtime';
import type { AddressBook } from '@holdfast/shard/system/address-book';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import { nothing } from '@holdfast/wire/shape';
import type { CallBackResult, OwnReach } from './own-reach.ts';

/** Milliseconds between two rounds: while all is well, and else. */
const CALM_MS = 5_000;
const ALERT_MS = 2_000;
/** Milliseconds for a peer to show who it is, as long as a probe takes at most; and for the whole call back. */
const GREETING_MS = 1_500;
const CALL_BACK_MS = 4_000;
/** Milliseconds after which a call back that has not succeeded is a reason to ask all. */
const SOON_MS = 200;
/** Peers asked in one round. */
const ASKED_MAX = 4;

/** What {@link reaches} works with. */
export interface ReachParts {
  readonly book: Pick<AddressBook, 'of'>;
  readonly peers: Pick<Peers, 'to'>;
}

/**
 * Whether both ports of a peer take a new connection, and no other host answers in its place. A peer that is only busy
 * counts as reached. Undefined when its address is not known. Takes 1.5 s at most, and never throws.
 */
export async function reaches(
  parts: ReachParts,
  peer: PeerNumber,
  trySecondPort = probeBriefly,
): Promise<CallBackResult> {
  const [first, second] = [parts.book.of(peer, 'grpcAddress'), parts.book.of(peer, 'wireAddress')];
  if (first === undefined || second === undefined) return undefined;
  const probes = [probeBriefly(first), trySecondPort(second)].map(
    async (why) => (await why) === undefined,
  );
  return (await Promise.all([...probes, mayBeThere(parts, peer)])).every(Boolean);
}

/** Any call will do: the certificate is checked first. */
async function mayBeThere({ peers }: ReachParts, peer: PeerNumber): Promise<boolean> {
  try {
    const noMap = { sinceEpoch: Number.MAX_SAFE_INTEGER };
    await peers.to(peer).call(RPC.map, noMap, { deadlineMs: GREETING_MS });
    return true;
  } catch (error) {
    return !(error instanceof HoldfastError && error.code === 'UNREACHABLE');
  }
}

/** Adds the call to the server. Only the caller itself is tried, at the address that the cluster knows. */
export function serveCallBacks(server: RpcServer, parts: ReachParts): void {
  server.handle(RPC.callBack, ['node'], nothing, async ({ peer }) => {
    // Large packets count only here: a peer whose own link drops them must still find somebody to hand over to.
    const isReached =
      peer?.number === undefined ? undefined : await reaches(parts, peer.number, tryWirePort);
    return isReached === undefined ? {} : { isReached };
  });
}

/**
 * Whom to ask. Also peers that are down: if this one leads, their heartbeats do not reach it. The next ones by number
 * come first, so that in a large cluster no peer is asked by all.
 */
export function peersToAsk(self: PeerNumber, peers: readonly PeerRecord[]): PeerNumber[] {
  const rankOf = ({ state }: PeerRecord): number =>
    Number(state !== 'up') + Number(state === 'out');
  return peers
    .filter(({ number }) => number !== self)
    .toSorted((a, b) => rankOf(a) - rankOf(b) || Number(a.number < self) - Number(b.number < self))
    .slice(0, ASKED_MAX)
    .map(({ number }) => number);
}

/** What {@link watchOwnReach} works with. */
export interface ReachWatchParts extends Pick<ReachParts, 'peers'> {
  readonly self: PeerNumber;
  readonly map: Pick<MapCache, 'current'>;
  readonly workers: Workers;
  readonly log: Log;
}

/** Asks round after round, once started. While all is well, one peer that gets through is enough, and they take turns. */
export function watchOwnReach(
  parts: ReachWatchParts,
  reach: OwnReach,
): { start(): void; close(): Promise<void> } {
  const { self, map, workers, log } = parts;
  let turn = 0;
  const rounds = workers.add('own-reach', CALM_MS, async (signal) => {
    const asked = peersToAsk(self, map.current?.peers ?? []);
    const ask = (peer: PeerNumber) => askToCallBack(parts, peer, signal);
    const one = reach.isCalm ? asked[turn++ % asked.length] : undefined;
    const first = one === undefined ? undefined : ask(one);
    if (first !== undefined && (await isSoonReached(first))) return CALM_MS;
    const results = await Promise.all(asked.map((peer) => (peer === one && first) || ask(peer)));
    if (!signal.aborted && reach.note(results)) {
      const missedBy = asked.filter((_, index) => results[index] === false);
      if (reach.isUnreachable) log.warn({ event: 'peer.unreachable', missedBy });
      else log.info({ event: 'peer.reachable' });
    }
    return reach.isCalm ? CALM_MS : ALERT_MS;
  });
  return { start: () => rounds.start(CALM_MS), close: () => rounds.stop() };
}

/** A probe that fails takes long, and the others are asked meanwhile. */
function isSoonReached(result: Promise<CallBackResult>): Promise<CallBackResult> {
  return withDeadline('the call back', SOON_MS, () => result).catch(() => undefined);
}

async function askToCallBack(
  parts: ReachWatchParts,
  peer: PeerNumber,
  signal: AbortSignal,
): Promise<CallBackResult> {
  try {
    const how = { deadlineMs: CALL_BACK_MS, signal };
    return (await parts.peers.to(peer).call(RPC.callBack, {}, how)).isReached;
  } catch {
    return undefined; // a dead peer says nothing about this one
  }
}
