/** Answers the calls about the cluster as a whole. */

import type { AskHistory } from '@holdfast/history/questions';
import { type ClusterMap, HoldfastError } from '@holdfast/protocol';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { FireSurvey } from '../fire/fire-survey.ts';
import type { LevelStatus } from '../health/levels.ts';
import { shownStatus } from '../health/shown-status.ts';
import type { ClusterStatus } from '../health/status.ts';
import { peersNamed, type WhatIfInput, whatIf } from '../health/what-if.ts';
import type { SpaceSurvey } from '../space/space-survey.ts';
import type { HandlersOf } from './handlers.ts';

/** What {@link clusterHandlers} works with. */
export interface ClusterCallParts {
  readonly registry: Pick<Registry, 'refreshMap' | 'changeMap'>;
  readonly map: Pick<MapCache, 'current' | 'answer'>;
  /** With what others see of this peer. */
  readonly status: () => Promise<ClusterStatus>;
  /** Without that, or two peers would ask each other for ever. */
  readonly peerStatus: () => Promise<ClusterStatus>;
  readonly space: Pick<SpaceSurvey, 'breakdown' | 'knownVolumes'>;
  readonly fire: Pick<FireSurvey, 'losses'>;
  readonly askHistory: AskHistory;
  readonly config: WhatIfInput['config'];
}

/** Throws NO_QUORUM while this peer has none. */
export function currentMap({ current }: Pick<MapCache, 'current'>): ClusterMap {
  if (current !== undefined) return current;
  throw new HoldfastError('NO_QUORUM', 'this peer has no map of the cluster yet');
}

/** See CLUSTER_CALLS. */
export function clusterHandlers(parts: ClusterCallParts): HandlersOf<'cluster'> {
  const { map, status, peerStatus, space, askHistory, config } = parts;
  return {
    status: async () => shownStatus(await status()),
    peerStatus,
    map: () => {
      const { peers: nodes, ...rest } = currentMap(map);
      return { ...rest, nodes };
    },
    mapUpdate: (question) => map.answer(question),
    space: () => space.breakdown(),
    whatIf: async (request) => {
      const asked = { names: namesIn(request.without), zones: namesIn(request.zone) };
      const without = peersNamed(currentMap(map).peers, asked);
      const [{ nodes, shards }, volumes, load] = await Promise.all([
        status(),
        space.knownVolumes(),
        // The fates are wanted also when nobody can name the containers.
        askHistory({ ask: 'load' }).catch(() => undefined),
      ]);
      const users = new Map(load?.volumes.map((volume) => [volume.name, volume]));
      return whatIf({ without, map: currentMap(map), nodes, shards, volumes, users, config });
    },
    fire: () => parts.fire.losses(),
    raiseLevel: () => raiseLevel(parts),
  };
}

function namesIn(list = ''): string[] {
  return list.split(',').filter((name) => name !== '');
}

async function raiseLevel({ registry, status }: ClusterCallParts): Promise<LevelStatus> {
  await registry.refreshMap();
  const { level, nodes } = await status();
  const { current, highest, obstacles } = level;
  if (highest === current) return level;
  if (obstacles.length > 0) {
    throw new HoldfastError(
      'CONFLICT',
      `the cluster stays at feature level ${current}, because not all hosts support level ${highest}: ${obstacles.join('; ')}. Upgrade and start them, or remove a peer that is gone with 'holdfast node rm'`,
      { detail: { obstacles } },
    );
  }
  const peers = nodes.map(({ number }) => number);
  await registry.changeMap({ op: 'raise-level', level: highest, peers });
  return (await status()).level;
}
