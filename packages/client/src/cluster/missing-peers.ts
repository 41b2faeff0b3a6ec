/** Finds out why the cluster cannot decide anything: which hosts do not answer. */
import { type ClusterMap, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';

/** A peer that runs answers within so many ticks. They are counted, since this process itself may stand still. */
const ANSWER_TICKS = 12;
const TICK_MS = 100;
/** Milliseconds after which a call is given up. */
const CALL_MS = 3_000;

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
 * people, which do not, and what to do. Takes 1.2 s at most. Throws UNREACHABLE before a map is known.
 */
export async function missingPeers({ map, connections }: Askable): Promise<string | undefined> {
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
  let ticks = 0;
  const timer = setInterval(() => {
    if (++ticks >= ANSWER_TICKS) known.resolve();
  }, TICK_MS);
  await Promise.race([known.promise, Promise.allSettled(calls)]);
  clearInterval(timer);
  const silent = members.filter((peer) => !answered.has(peer));
  if (answered.size >= needed) return undefined;
  const names = silent.map(
    (peer) => map.peers.find(({ number }) => number === peer)?.name ?? `peer ${peer}`,
  );
  return (
    `the cluster has no quorum: ${names.join(', ')} cannot be reached, and ${needed} of ${members.length} hosts must answer. ` +
    'Start Holdfast there, or mend the network; then it goes on by itself'
  );
}
