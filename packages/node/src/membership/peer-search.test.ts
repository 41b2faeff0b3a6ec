import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ClusterMap, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { MAP, Peers, peerAddressesAt, RPC, RpcServer } from '@holdfast/rpc';
import { createAuthority } from '@holdfast/rpc/certificates';
import { CLUSTER_ID, certificateFor } from '@holdfast/rpc/testing/certificate-for';
import { createLog } from '@holdfast/runtime/create-log';
import { AddressBook, type PeerAddresses } from '@holdfast/shard/system/address-book';
import { MapCache } from '@holdfast/shard/system/map-cache';
import { shapeOf } from '@holdfast/wire/shape';
import { expect, it, onTestFinished } from 'vitest';
import { LOOPBACK } from '../testing/peers.ts';
import { searchPeers } from './peer-search.ts';

const [SELF, SOUGHT, OTHER] = [1, 2, 3] as [PeerNumber, PeerNumber, PeerNumber];

it('takes an address from discovery only when the peer answers there', async () => {
  const authority = await createAuthority(CLUSTER_ID, Date.now());
  const serve = async (peer: PeerNumber): Promise<PeerAddresses> => {
    const at = { clusterId: CLUSTER_ID, isRevoked: () => false, host: LOOPBACK, port: 0 };
    const server = new RpcServer({ ...at, tls: await certificateFor(authority, peer) });
    server.handle(RPC.map, ['node'], shapeOf(MAP), async () => ({ peer }));
    onTestFinished(() => server.cut());
    return peerAddressesAt(LOOPBACK, (await server.listen()).port);
  };
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-search-'));
  const map = await MapCache.open(directory, () => {});
  onTestFinished(() => map.close().then(() => rm(directory, { recursive: true })));
  const book = new AddressBook(map);
  const addressOf = (peer: PeerNumber) => book.of(peer, 'grpcAddress');
  const tls = await certificateFor(authority, SELF);
  const peers = new Peers({ clusterId: CLUSTER_ID, tls, addressOf });
  const mapped = peerAddressesAt('10.0.0.2', 7000);
  const shards = [{ shard: SYSTEM_SHARD, members: [SELF, SOUGHT] }];
  map.offer({
    epoch: 1,
    peers: [{ number: SOUGHT, ...mapped }],
    shards,
    partitions: [],
  } as unknown as ClusterMap);
  const afterFinding = async (addresses: PeerAddresses) => {
    const finder = { self: SELF, peers, map, book, log: createLog('silent') };
    await searchPeers([], { find: async () => addresses }, finder);
    return addressOf(SOUGHT);
  };

  // An old record, whose address has gone to another host.
  expect(await afterFinding(await serve(OTHER))).toBe(mapped.grpcAddress);
  const moved = await serve(SOUGHT);
  expect(await afterFinding(moved)).toBe(moved.grpcAddress);
});
