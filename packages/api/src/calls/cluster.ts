/** Calls about the cluster as a whole. */
import type { MapUpdate } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, EVERYONE, MEMBERS, trusted } from '../call.ts';
import { restrictedStatus } from '../rights/restricted-status.ts';
import { open, visible } from '../rights/right.ts';
import { COUNT } from '../shapes/fields.ts';
import { FIRE, FORECAST } from '../shapes/forecast.ts';
import { NODE } from '../shapes/peer.ts';
import { SPACE } from '../shapes/space.ts';
import { LEVEL, type SentStatus, STATUS } from '../shapes/status.ts';

const MAP = z
  .object({
    clusterId: z.string(),
    epoch: COUNT,
    nodes: z.array(NODE).readonly(),
    shards: z.array(z.object({ shard: COUNT, members: z.array(z.int()).readonly() })).readonly(),
    partitions: z
      .array(
        z.object({
          replicas: z.array(z.int()).readonly(),
          previous: z.array(z.int()).readonly().optional(),
        }),
      )
      .readonly()
      .describe('by partition number'),
    revoked: z.array(z.string()).readonly().describe('serial numbers of revoked certificates'),
  })
  .meta({ id: 'Map' });

/** All but `raiseLevel` are answered without a quorum. */
export const CLUSTER_CALLS = {
  status: call({
    summary: 'Health of the cluster, its peers and shards',
    request: {},
    answer: STATUS,
    roles: EVERYONE,
    right: async ({ pass, rights, knownVolumes }) =>
      restrictedStatus(await pass(), rights, visible(rights, await knownVolumes()).length),
    http: { route: 'GET /v1/status' },
  }),
  peerStatus: call({
    summary: 'The status as the peer that answers finds it, without asking whether others reach it',
    request: {},
    answer: trusted<SentStatus>(),
    roles: MEMBERS,
    wire: { method: 'registry.status', by: 'any-peer' },
  }),
  map: call({
    summary: 'The cluster map as this peer knows it',
    request: {},
    answer: MAP,
    roles: MEMBERS,
    right: open,
    http: { route: 'GET /v1/map' },
  }),
  mapUpdate: call({
    summary: 'What has changed in the cluster map since an epoch',
    request: { sinceEpoch: z.number(), takesChanges: z.boolean().optional() },
    answer: trusted<MapUpdate>(),
    roles: MEMBERS,
    right: open,
    wire: { method: 'registry.map', by: 'any-peer' },
  }),
  space: call({
    summary: 'What takes the disks: of the cluster, of each host and of each volume',
    request: {},
    answer: SPACE,
    roles: EVERYONE,
    http: { route: 'GET /v1/space' },
  }),
  whatIf: call({
    summary: 'What would happen to each volume if some hosts died now',
    request: {
      without: z.string().optional().describe('names of hosts or zones, separated by commas'),
      zone: z.string().optional().describe('names of zones, for those that a host is named like'),
    },
    answer: FORECAST,
    roles: EVERYONE,
    http: { route: 'GET /v1/what-if' },
  }),
  fire: call({
    summary: 'What each volume would lose if all hosts were destroyed now',
    request: {},
    answer: FIRE,
    roles: EVERYONE,
    http: { route: 'GET /v1/what-if/fire' },
  }),
  raiseLevel: call({
    summary:
      'Raise the feature level to the highest that a running build supports. Refused unless all support it. The shards follow by themselves',
    request: {},
    answer: LEVEL,
    roles: ADMINS,
    event: ({ answer }) => ({
      kind: 'upgrade.finished',
      did: `finished the upgrade at feature level ${answer.current}`,
    }),
    http: { route: 'POST /v1/level' },
  }),
};
