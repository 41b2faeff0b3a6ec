/** Puts together the discovery of peers that have moved. */

import { join } from 'node:path';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import type { PeerRecord } from '@holdfast/protocol';
import { multiaddrHost, PORT_OFFSETS, splitAddress } from '@holdfast/rpc';
import { authoritySecret } from '@holdfast/rpc/certificates';
import { bindOf, type Core } from './core.ts';
import { type Discovery, EventualDiscovery, LAST_KNOWN_ADDRESSES } from './membership/discovery.ts';
import { factsOf } from './membership/join.ts';

/** Milliseconds between attempts to reach the peers of the map for discovery; those connected are not dialed again. */
const MEET_MS = 30_000;

/** Begun behind everything else: a peer works without it. */
export function beginDiscovery(core: Core): Discovery {
  const { config, identity, settings, ports, map, log, self } = core;
  if (!config.discovery) return LAST_KNOWN_ADDRESSES;
  const options = {
    self,
    log,
    workers: core.workers,
    clusterId: identity.clusterId,
    tls: () => identity.tls,
    isRevoked: (serial: string) => map.isRevoked(serial),
    directory: join(config.dataDirectory, DATA_NAMES.discovery),
    bind: bindOf(core),
    port: ports.discovery,
    address: settings.address,
  };
  let { authority } = identity;
  const discovery = new EventualDiscovery(
    async () => {
      const { startKadDiscovery } = await import('./membership/kad-discovery.ts');
      return startKadDiscovery({ ...options, secret: authoritySecret(authority, 'discovery') });
    },
    (error) => log.warn({ event: 'discovery.absent', error }),
  );
  core.keeper.onChange(() => {
    if (identity.authority.cert === authority.cert) return;
    authority = identity.authority;
    discovery.restart();
  });
  core.teardown.add('discovery', () => discovery.close());
  const { grpcAddress, wireAddress, adminAddress } = factsOf(
    identity.name,
    settings,
    identity.incarnation,
  );
  discovery.publish({ grpcAddress, wireAddress, adminAddress });
  const meet = (): void => {
    const others = (map.current?.peers ?? []).filter(({ number }) => number !== identity.number);
    discovery.meet(others.map((peer) => peer.discoveryAddress || likelyDiscovery(peer)));
  };
  meet();
  map.onChange(meet);
  const meetings = core.workers.add('discovery', MEET_MS, async () => {
    meet();
    return MEET_MS;
  });
  meetings.start(MEET_MS);
  core.teardown.add('discovery meetings', () => meetings.stop());
  return discovery;
}

/** Where a peer listens for others if it has taken the usual ports: it has not said so yet. */
function likelyDiscovery({ grpcAddress }: PeerRecord): string {
  const { host, port } = splitAddress(grpcAddress);
  return `${multiaddrHost(host)}/tcp/${port - PORT_OFFSETS.grpc + PORT_OFFSETS.discovery}`;
}
