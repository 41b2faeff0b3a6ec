import { on, once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PeerNumber } from '@holdfast/protocol';
import { peerAddressesAt } from '@holdfast/rpc';
import { createAuthority, type KeyPair } from '@holdfast/rpc/certificates';
import { CLUSTER_ID, certificateFor } from '@holdfast/rpc/testing/certificate-for';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { createLog } from '@holdfast/runtime/create-log';
import type { KadDHT } from '@libp2p/kad-dht';
import { createLibp2p, type Libp2p } from 'libp2p';
import { expect, it, onTestFinished, vi } from 'vitest';
import { LOOPBACK } from '../testing/peers.ts';
import { startKadDiscovery } from './kad-discovery.ts';

vi.mock('libp2p', { spy: true });

/** The library's type lacks the table. */
type Dht = KadDHT & { readonly routingTable: EventTarget & { readonly size: number } };

const [MOVED, SILENT] = [2, 3] as [PeerNumber, PeerNumber];
const ADDRESSES = peerAddressesAt('10.0.0.2', 7000);

async function start(authority: KeyPair, self: PeerNumber) {
  const tls = await certificateFor(authority, self);
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-kad-'));
  const port = await freePorts();
  const discovery = await startKadDiscovery({
    clusterId: CLUSTER_ID,
    self,
    secret: Buffer.alloc(32),
    tls: () => tls,
    isRevoked: () => false,
    directory,
    bind: LOOPBACK,
    address: LOOPBACK,
    port,
    log: createLog('silent'),
  });
  onTestFinished(() => discovery.close().then(() => rm(directory, { recursive: true })));
  const node = (await vi.mocked(createLibp2p).mock.results.at(-1)?.value) as Libp2p<{ dht: Dht }>;
  return { discovery, port, dht: node.services.dht };
}

type Started = Awaited<ReturnType<typeof start>>;

/** Resolves when its record is stored. */
function publish({ discovery, dht }: Started): Promise<void> {
  const put = dht.put.bind(dht);
  return new Promise((resolve) => {
    dht.put = async function* (...args) {
      yield* put(...args);
      resolve();
    };
    discovery.publish(ADDRESSES);
  });
}

/** Resolves when it would ask all of them in a search. */
async function meet({ discovery, dht }: Started, others: readonly Started[]): Promise<void> {
  const added = on(dht.routingTable, 'peer:add');
  discovery.meet(others.map((other) => other.discovery.address));
  for await (const _ of added) if (dht.routingTable.size === others.length) return;
}

/** A search whose time is over when `end` says so, however slow the machine is. */
function find({ discovery }: Started, peer: PeerNumber, end = new AbortController().signal) {
  const timeout = vi.spyOn(AbortSignal, 'timeout').mockReturnValueOnce(end);
  const found = discovery.find(peer);
  timeout.mockRestore();
  return found;
}

/** Aborts when a search has been given a peer's answer with a record. */
function firstAnswer({ dht }: Started): AbortSignal {
  const answered = new AbortController();
  const get = dht.get.bind(dht);
  dht.get = async function* (...args) {
    for await (const event of get(...args)) {
      yield event;
      if (event.name === 'PEER_RESPONSE' && event.record !== undefined) answered.abort();
    }
  };
  return answered.signal;
}

it('finds a peer while the host of another one is silent', { tags: 'long' }, async () => {
  const authority = await createAuthority(CLUSTER_ID, Date.now());
  const seeker = await start(authority, 1 as PeerNumber);
  const [moved, silent] = [await start(authority, MOVED), await start(authority, SILENT)];
  await Promise.all([publish(moved), publish(silent), meet(seeker, [moved, silent])]);
  for (const peer of [MOVED, SILENT]) expect(await find(seeker, peer)).toEqual(ADDRESSES);

  await silent.discovery.close();
  const mute = createServer((socket) => socket.on('error', () => {}).resume());
  onTestFinished(() => void mute.close());
  await once(mute.listen(silent.port, LOOPBACK), 'listening');
  expect(await find(seeker, MOVED, firstAnswer(seeker))).toEqual(ADDRESSES);
});
