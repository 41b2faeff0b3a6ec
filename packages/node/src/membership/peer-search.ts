/** Finds the cluster when no address of the map answers any more: at seeds that the operator names, and by discovery. */
import { membersOf, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { type Peers, peerAddressesAt, RPC } from '@holdfast/rpc';
import type { Log } from '@holdfast/runtime';
import type { AddressBook, PeerAddresses } from '@holdfast/shard/system/address-book';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Discovery } from './discovery.ts';

/** Milliseconds for a peer to answer. */
const ANSWER_MS_MAX = 2_000;

/** Where a peer may be: its host, and the first of its ports. */
export interface Seed {
  readonly host: string;
  readonly port: number;
}

interface Finder {
  readonly self: PeerNumber;
  readonly peers: Peers;
  readonly map: MapCache;
  readonly book: AddressBook;
  readonly log: Log;
}

/** Asks the seeds, and then where the members of the system shard are: one of them that answers is enough. */
export async function searchPeers(
  seeds: readonly Seed[],
  discovery: Pick<Discovery, 'find'>,
  finder: Finder,
): Promise<void> {
  const { map, book, self } = finder;
  await Promise.all(
    seeds.map(({ host, port }) => ask('seed', peerAddressesAt(host, port), finder)),
  );
  const others = membersOf(map.current, SYSTEM_SHARD).filter((other) => other !== self);
  // At once: nobody's turn waits for one that nobody can find.
  await Promise.all(
    others.map(async (member) => {
      const addresses = await discovery.find(member);
      // The record may be older than the map. Taken unasked, it would stay when the search has ended.
      if (addresses !== undefined && book.isNews(member, addresses))
        await ask('discovery', addresses, finder);
    }),
  );
}

/** Asks who is there, and for a newer map. Only a peer of this cluster can answer, so a wrong address does no harm. Never throws. */
async function ask(
  source: 'seed' | 'discovery',
  addresses: PeerAddresses,
  { peers, map, book, log }: Finder,
): Promise<void> {
  const client = peers.at(addresses.grpcAddress);
  try {
    const sinceEpoch = map.current?.epoch ?? 0;
    const answer = await client.call(RPC.map, { sinceEpoch }, { deadlineMs: ANSWER_MS_MAX });
    if (answer.map !== undefined) map.offer(answer.map);
    if (answer.peer !== undefined && book.note(answer.peer, addresses))
      log.info({ event: `${source}.found`, peer: answer.peer, ...addresses });
  } catch (error) {
    log.info({ event: `${source}.silent`, address: addresses.grpcAddress, error });
  } finally {
    client.close();
  }
}
