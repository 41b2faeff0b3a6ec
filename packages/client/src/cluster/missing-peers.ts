/** Finds the unreachable hosts that leave the cluster without a quorum. */
import { type ClusterMap, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { probePort } from '@holdfast/wire';

/**
 * A running peer replies within this many ticks. We count ticks, since this process may stall too.
 */
const ANSWER_TICKS = 12;
const TICK_MS = 100;
/**
 * Ticks until silent peers get a TCP probe, and the total ticks they get if their hosts accept it.
 */
const PROBE_TICKS = 7;
const BUSY_TICKS = 40;
/** Milliseconds until a call times out. */
const CALL_MS = 5_000;

/** What {@link missingPeers} works with. */
export interface Askable {
  readonly map: ClusterMap;
  readonly connections: {
    to(
      peer: PeerNumber,
      lane: 'meta',
    ):
      | {
          call(method: string, header: unknown, options: { deadlineMs: number }): Promise<unknown>;
        }
      | undefined;
  };
}

/**
 * Calls the members of the system shard, which needs no leader. Returns undefined if a quorum
 * replies, and otherwise a message for people that names the missing hosts and what to do. Takes at
 * most 1.2 s, or 4 s with `isPatient` if enough of them seem merely busy. Throws UNREACHABLE before
 * a map is known.
 */
export async function missingPeers(
  { map, connections }: Askable,
  isPatient: boolean,
): Promise<string | undefined> {
  const recordOf = (peer: PeerNumber) => map.peers.find(({ number }) => number === peer);
  const members = map.shards.find(({ shard }) => shard === SYSTEM_SHARD)?.members ?? [];
  const needed = Math.floor(members.length / 2) + 1;
  const answered = new Set<PeerNumber>();
  const known = Promise.withResolvers<void>();
  const calls = members.map(async (peer) => {
    const connection = connections.to(peer, 'meta');
    if (connection === undefined) throw new Error('its address is not known');
    await connection.call('registry.map', { sinceEpoch: map.epoch }, { deadlineMs: CALL_MS });
    if (answered.add(peer).size >= needed) known.resolve();
  });
  const silent = (): PeerNumber[] => members.filter((peer) => !answered.has(peer));
  const listening = new Set<PeerNumber>();
  const doEnoughRun = (): boolean => answered.union(listening).size >= needed;
  const over = new AbortController();
  const noteIfListening = async (peer: PeerNumber): Promise<void> => {
    const address = recordOf(peer)?.wireAddress;
    if (address !== undefined && (await probePort(address, over.signal)) === undefined)
      listening.add(peer);
  };
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks === PROBE_TICKS) for (const peer of silent()) void noteIfListening(peer); // it never rejects
    if (ticks >= (isPatient && doEnoughRun() ? BUSY_TICKS : ANSWER_TICKS)) known.resolve();
  }, TICK_MS);
  await Promise.race([known.promise, Promise.allSettled(calls)]);
  clearInterval(timer);
  over.abort();
  if (answered.size >= needed) return undefined;
  const names = silent().map((peer) => recordOf(peer)?.name ?? `peer ${peer}`);
  const advice = doEnoughRun()
    ? 'Enough of them run, but are overloaded or paused; it goes on by itself when they answer'
    : "Start Holdfast there, or repair the network; then it goes on by itself. 'holdfast status' says what to do if they are gone for good";
  return `the cluster has no quorum: ${names.join(', ')} cannot be reached, and ${needed} of ${members.length} hosts must answer. ${advice}`;
}
