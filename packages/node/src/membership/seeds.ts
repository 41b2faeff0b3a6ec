/** Finds the cluster at addresses that the operator names, when none of the map answers any more. */
import { type MapAnswer, type Peers, peerAddressesAt, RPC } from '@holdfast/rpc';
import type { Log } from '../process/log.ts';
import type { AddressBook } from './address-book.ts';
import type { MapCache } from './map-cache.ts';

/** Milliseconds for a seed to answer. */
const ANSWER_MS_MAX = 2_000;

/** Where a peer may be: its host, and the first of its ports. */
export interface Seed {
  readonly host: string;
  readonly port: number;
}

interface Finder {
  readonly peers: Peers;
  readonly map: MapCache;
  readonly book: AddressBook;
  readonly log: Log;
}

/** Asks who is there, and for a newer map. Only a peer of this cluster can answer, so a wrong seed does no harm. Never throws. */
export async function askSeed(
  { host, port }: Seed,
  { peers, map, book, log }: Finder,
): Promise<void> {
  const addresses = peerAddressesAt(host, port);
  const client = peers.at(addresses.grpcAddress);
  try {
    const sinceEpoch = map.current?.epoch ?? 0;
    const answer = await client.call<MapAnswer>(
      RPC.map,
      { sinceEpoch },
      { deadlineMs: ANSWER_MS_MAX },
    );
    if (answer.map !== undefined) map.offer(answer.map);
    if (answer.peer !== undefined && book.note(answer.peer, addresses))
      log.info({ event: 'seed.found', peer: answer.peer, ...addresses });
  } catch (error) {
    log.info({ event: 'seed.silent', address: addresses.grpcAddress, error });
  } finally {
    client.close();
  }
}
