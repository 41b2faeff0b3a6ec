import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { PeerNumber } from '@holdfast/protocol';
import { peerAddressesAt } from '@holdfast/rpc';
import { createAuthority, type KeyPair } from '@holdfast/rpc/certificates';
import { CLUSTER_ID, certificateFor } from '@holdfast/rpc/testing/certificate-for';
import { freePorts } from '@holdfast/rpc/testing/free-ports';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createLog } from '../process/log.ts';
import { LOOPBACK } from '../testing/peers.ts';
import { startKadDiscovery } from './kad-discovery.ts';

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
  return { discovery, port };
}

it('finds a peer while the host of another one is silent', { tags: 'long' }, async () => {
  const authority = await createAuthority(CLUSTER_ID, Date.now());
  const { discovery } = await start(authority, 1 as PeerNumber);
  const [moved, silent] = [await start(authority, MOVED), await start(authority, SILENT)];
  for (const other of [moved, silent]) other.discovery.publish(ADDRESSES);
  discovery.meet([moved.discovery.address, silent.discovery.address]);
  for (const peer of [MOVED, SILENT])
    await expect.poll(() => discovery.find(peer)).toEqual(ADDRESSES);

  await silent.discovery.close();
  const mute = createServer((socket) => socket.on('error', () => {}).resume());
  onTestFinished(() => void mute.close());
  await once(mute.listen(silent.port, LOOPBACK), 'listening');
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  const timeouts = vi.spyOn(AbortSignal, 'timeout');
  onTestFinished(() => timeouts.mockRestore());
  const findBriefly = () => {
    timeouts.mockImplementationOnce(() => timeout(100));
    return discovery.find(MOVED);
  };
  await Promise.all([once(mute, 'connection'), findBriefly()]);
  await expect.poll(findBriefly).toEqual(ADDRESSES);
});
