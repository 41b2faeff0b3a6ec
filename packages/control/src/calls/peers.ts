/** Answers the calls that list peers, empty them, and take them out of the cluster. */
import { HoldfastError } from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { CreateToken } from '../access/tokens.ts';
import {
  type RemovalFacts,
  refuseEndingMajority,
  refuseForgetting,
  refuseOverfilling,
  refuseWhileCopying,
  refuseWithoutSpace,
  statusOfAll,
} from '../peers/removal-checks.ts';
import { currentMap } from './cluster.ts';
import type { HandlersOf } from './handlers.ts';

/** Milliseconds for which the token of a replacement is good: somebody may have to set up the new host first. */
const REPLACE_MS = 24 * 3_600_000;

/** What {@link peerHandlers} works with. */
export interface PeerCallParts extends RemovalFacts {
  readonly registry: Pick<Registry, 'view' | 'changeMap'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly createToken: CreateToken;
}

/** See PEER_CALLS. */
export function peerHandlers(parts: PeerCallParts): HandlersOf<'nodes'> {
  const { registry, map, status, createToken } = parts;
  return {
    list: () => ({ nodes: currentMap(map).peers }),
    get: ({ number }) => {
      const node = currentMap(map).peers.find((known) => known.number === number);
      if (node === undefined) throw new HoldfastError('NOT_FOUND', `there is no peer ${number}`);
      return { node };
    },
    remove: async ({ number: peer, force }, { signal }) => {
      if (force) refuseEndingMajority(await status(), peer);
      else await refuseForgetting(parts, peer, signal);
      await registry.changeMap({ op: 'remove-peer', peer, force });
      return {};
    },
    drain: async ({ number: peer, force }) => {
      if (!force) {
        const known = await statusOfAll(status, peer);
        refuseWithoutSpace(known, peer);
        const { volumes } = await registry.view({ view: 'volumes' });
        refuseOverfilling(known, peer, new Set(volumes.map(({ policy }) => policy.replicas)));
        refuseWhileCopying(known, peer);
      }
      await registry.changeMap({ op: 'drain-peer', peer, force });
      return {};
    },
    activate: async ({ number: peer }) => {
      await registry.changeMap({ op: 'activate-peer', peer });
      return {};
    },
    replace: async ({ number: peer, force }, { signal }) => {
      if (!force) await refuseForgetting(parts, peer, signal);
      const expiresAt = new Date(Date.now() + REPLACE_MS).toISOString();
      const { token, record } = await createToken('node', expiresAt, { replaces: { peer, force } });
      return { token, id: record.id, role: record.role, expiresAt };
    },
  };
}
