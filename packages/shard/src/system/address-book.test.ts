import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ClusterMap, PeerNumber } from '@holdfast/protocol';
import { peerAddressesAt } from '@holdfast/rpc';
import { expect, it, onTestFinished } from 'vitest';
import { AddressBook } from './address-book.ts';
import { MapCache } from './map-cache.ts';

const PEER = 2 as PeerNumber;
const HOME = peerAddressesAt('10.0.0.2', 7000);
const AWAY = peerAddressesAt('10.0.1.2', 7000);

it('follows the map when a peer that was found elsewhere returns to its first address', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-book-'));
  const map = await MapCache.open(directory, () => {});
  onTestFinished(() => map.close().then(() => rm(directory, { recursive: true })));
  const book = new AddressBook(map);
  const offer = (epoch: number, addresses: typeof HOME): void =>
    map.offer({
      epoch,
      peers: [{ number: PEER, ...addresses }],
      partitions: [],
    } as unknown as ClusterMap);
  offer(1, HOME);
  book.note(PEER, AWAY);
  offer(2, HOME);
  expect(book.of(PEER, 'grpcAddress')).toBe(AWAY.grpcAddress);
  offer(3, AWAY);
  offer(4, HOME);
  expect(book.of(PEER, 'grpcAddress')).toBe(HOME.grpcAddress);
});
