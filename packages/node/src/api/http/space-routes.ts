/** Routes of the admin API that tell where the space has gone, and what would happen without some hosts. */
import type { AskHistory } from '@holdfast/history/questions';
import { type ClusterMap, HoldfastError } from '@holdfast/protocol';
import { z } from 'zod';
import type { SpaceSurvey } from '../../space/space-survey.ts';
import type { ClusterStatus } from '../../status/status.ts';
import { FATES, peersNamed, type WhatIfInput, whatIf } from '../../status/what-if.ts';
import type { Api } from './api.ts';
import { answers, NAME, NO_QUERY } from './schemas.ts';

const COUNT = z.int().min(0);
const NAMES = z.array(z.string()).readonly();

const DIVIDED_FIELDS = {
  totalBytes: COUNT.describe('the sum of the parts'),
  parts: z
    .object({
      files: COUNT.describe('one copy of the files as they are now'),
      snapshots: COUNT.describe('one copy of what only snapshots show'),
      trash: COUNT.describe('one copy of removed volumes'),
      copies: COUNT.describe('all further copies'),
      overwritten: COUNT.describe('one copy of the unused parts of chunks that are in use'),
      freed: COUNT.describe('deleted chunks, kept for a day or until they are compacted'),
      metadata: COUNT.describe(
        'logs, state and indexes, with small writes that are not packed yet',
      ),
      reserve: COUNT.describe('unused, but kept free or beyond --capacity'),
      other: COUNT.describe('other files on the same disk'),
      unexplained: COUNT.describe(
        'chunks that no volume accounts for, such as those written just now',
      ),
      free: COUNT.describe('free for data'),
    })
    .describe('bytes')
    .meta({ id: 'SpaceParts' }),
};
const DIVIDED = z.object(DIVIDED_FIELDS).meta({ id: 'DividedSpace' });
const TIER_FIELDS = {
  ssd: COUNT.describe('bytes that all copies take on SSDs'),
  hdd: COUNT.describe('likewise on HDDs'),
  saved: COUNT.describe('bytes that they would take more without compression'),
  archived: COUNT.describe(
    'bytes that they would take more without the bucket, which keeps one copy',
  ),
};
const VOLUME_TIERS = z.object({
  ...TIER_FIELDS,
  uncounted: NAMES.describe('hosts that do not answer, or are still counting'),
});
const SPACE = z
  .object({
    ...DIVIDED_FIELDS,
    tiers: z.object(TIER_FIELDS).meta({ id: 'TierBytes' }),
    hosts: z
      .array(
        z.object({
          number: z.int(),
          name: z.string(),
          zone: z.string(),
          space: DIVIDED.optional().describe(
            "its disk, with its chunks divided in the cluster's proportions; absent if it does not answer",
          ),
        }),
      )
      .readonly(),
    volumes: z
      .array(
        z.object({
          number: z.int(),
          name: z.string(),
          state: z.enum(['creating', 'ready', 'trashed', 'removing']),
          copies: COUNT,
          space: DIVIDED.optional().describe(
            'what its chunks take on all disks before compression; absent until they are counted',
          ),
        }),
      )
      .readonly(),
    countedAt: z.string().optional().describe('ISO 8601: when the oldest count of chunks began'),
  })
  .describe('the disks of all hosts that answer')
  .meta({ id: 'Space' });

const FATE = z
  .object({
    name: z.string(),
    fate: z.enum(FATES).describe('the worst that is true of it'),
    why: z.string(),
    copies: COUNT.describe('that its data has while all hosts run'),
    copiesLeft: COUNT.describe('the fewest that some of its data is sure to have'),
    unreadableShare: z.number().describe('of its data that may have no copy left, 0 to 1'),
    canWrite: z.boolean(),
    heals: z.boolean().describe('whether it has all its copies in the end, without those hosts'),
    attachedTo: NAMES.describe('hosts whose engine has it mounted'),
    containers: z
      .array(z.object({ name: z.string(), host: z.string(), service: z.string().optional() }))
      .readonly()
      .describe('that use it now, on hosts that report'),
    services: NAMES.describe('of Swarm, whose tasks those containers are'),
  })
  .meta({ id: 'VolumeFate' });
const FORECAST = z
  .object({
    without: NAMES.describe('the hosts that were asked about'),
    alreadyAway: NAMES.describe('other hosts that do not answer now, and count as gone too'),
    keepsWorking: z.boolean().describe('whether every volume can still be read and written'),
    stoppedShards: z.array(COUNT).readonly(),
    volumes: z.array(FATE).readonly().describe('the worst first'),
    healing: z.object({
      heals: z.boolean().describe('whether all copies are made again without those hosts'),
      message: z.string(),
      bytes: COUNT.optional().describe('to be copied, roughly'),
      startsInMs: COUNT.optional().describe('from the loss of the hosts'),
      endsInMs: COUNT.optional().describe('likewise, at the earliest'),
    }),
  })
  .meta({ id: 'Forecast' });
const WITHOUT = z.strictObject({
  without: z.string().optional().describe('names of hosts or zones, separated by commas'),
  zone: z.string().optional().describe('names of zones, for those that a host is named like'),
});

/** What the routes call. */
export interface SpaceOperations {
  readonly space: SpaceSurvey;
  readonly config: WhatIfInput['config'];
  readonly status: () => Promise<ClusterStatus>;
  readonly map: () => ClusterMap;
  readonly askHistory: AskHistory;
}

/** Adds them. Both answer without a quorum. */
export function addSpace(
  api: Api,
  { space, config, status, map, askHistory }: SpaceOperations,
): void {
  const tags = ['cluster'];
  const breakdown = {
    tags,
    summary: 'What takes the disks: of the cluster, of each host and of each volume',
    querystring: NO_QUERY,
    response: answers(SPACE),
  };
  api.get('/v1/space', { schema: breakdown }, () => space.breakdown());
  const forecast = {
    tags,
    summary: 'What would happen to each volume if some hosts died now',
    querystring: WITHOUT,
    response: answers(FORECAST),
  };
  api.get('/v1/what-if', { schema: forecast }, async ({ query }) => {
    const asked = { names: namesIn(query.without), zones: namesIn(query.zone) };
    const without = peersNamed(map().peers, asked);
    const [{ nodes, shards }, volumes, load] = await Promise.all([
      status(),
      space.knownVolumes(),
      // The fates are wanted also when nobody can name the containers.
      askHistory({ ask: 'load' }).catch(() => undefined),
    ]);
    const users = new Map(load?.volumes.map((volume) => [volume.name, volume]));
    return whatIf({ without, map: map(), nodes, shards, volumes, users, config });
  });
}

/** Adds GET /v1/volumes/:name/tiers. */
export function addVolumeTiers(api: Api, { space }: Pick<SpaceOperations, 'space'>): void {
  const schema = {
    tags: ['volumes'],
    summary: "Where a volume's bytes lie. What a clone shares counts for its origin",
    querystring: NO_QUERY,
    params: NAME,
    response: answers(VOLUME_TIERS),
  };
  api.get('/v1/volumes/:name/tiers', { schema }, async ({ params: { name } }) => {
    const volume = (await space.list()).volumes.find((one) => one.name === name);
    if (volume === undefined) throw new HoldfastError('NOT_FOUND', `there is no volume '${name}'`);
    return space.tiers.of(volume);
  });
}

function namesIn(list = ''): string[] {
  return list.split(',').filter((name) => name !== '');
}
