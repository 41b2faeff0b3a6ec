/** Finds out why the cluster cannot decide anything: which hosts do not answer. */
import { type ClusterMap, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { knock } from '@holdfast/wire';

/** A peer that runs answers within so many ticks. They are counted, since this process itself may stand still. */
const ANSWER_TICKS = 12;
const TICK_MS = 100;
/** Ticks after which the hosts of silent peers are asked whether they are there; and ticks that the peers then get in all. */
const KNOCK_TICKS = 7;
const BUSY_TICKS = 40;
/** Milliseconds after which a call is given up. */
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
 * Asks the peers that keep the list of volumes. Undefined when enough of them answer for decisions; otherwise, for
 * people, which do not, and what to do. They need no leader for that. Takes 1.2 s at most; 4 s when it `isPatient` and
 * enough of them seem to be only busy. Throws UNREACHABLE before a map is known.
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
  const over = new AbortController();
  const noteIfListening = async (peer: PeerNumber): Promise<void> => {
    const address = recordOf(peer)?.wireAddress;
    if (address !== undefined && (await knock(address, over.signal)) === undefined)
      listening.add(peer);
  };
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks === KNOCK_TICKS && isPatient)
      for (const peer of silent()) void noteIfListening(peer); // it never rejects
    if (ticks >= (answered.union(listening).size >= needed ? BUSY_TICKS : ANSWER_TICKS))
      known.resolve();
  }, TICK_MS);
  await Promise.race([known.promise, Promise.allSettled(calls)]);
  clearInterval(timer);
  over.abort();
  if (answered.size >= needed) return undefined;
  const names = silent().map((peer) => recordOf(peer)?.name ?? `peer ${peer}`);
  return (
    `the cluster has no quorum: ${names.join(', ')} cannot be reached, and ${needed} of ${members.length} hosts must answer. ` +
    'Start Holdfast there, or mend the network; then it goes on by itself'
  );
}
