/** The route that finishes an upgrade by raising the cluster's feature level. */
import { HoldfastError } from '@holdfast/protocol';
import type { Registry } from '../../membership/registry.ts';
import type { LevelStatus } from '../../status/levels.ts';
import type { ClusterStatus } from '../../status/status.ts';
import type { Api } from './api.ts';
import { answers, LEVEL, NO_QUERY } from './schemas.ts';

interface LevelOperations {
  readonly registry: Registry;
  readonly status: () => Promise<ClusterStatus>;
}

/** Adds POST /v1/level. */
export function addLevel(api: Api, operations: LevelOperations): void {
  const schema = {
    summary:
      'Raise the feature level to the highest that a running build supports. Refused unless all support it. The shards follow by themselves',
    tags: ['cluster'],
    querystring: NO_QUERY,
    response: answers(LEVEL),
  };
  api.post('/v1/level', { schema, config: { roles: ['node', 'admin'] } }, () => raise(operations));
}

async function raise({ registry, status }: LevelOperations): Promise<LevelStatus> {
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
