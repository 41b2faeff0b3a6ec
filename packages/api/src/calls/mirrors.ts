/** Calls about mirrors: of operators, of this cluster's workers, and of the other cluster. */
import type { MirrorRecord } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, EVERYONE, trusted } from '../call.ts';
import { open } from '../rights/right.ts';
import { COUNT, flag, NAMES } from '../shapes/fields.ts';
import {
  ACCESS,
  INVITATION,
  MIRROR,
  MIRROR_NEWS,
  MIRROR_TERMS,
  PACE,
  ROUND,
  SIDE,
} from '../shapes/mirror.ts';
import { ASKED_POLICY } from '../shapes/policy.ts';

const name = z.string();
const ONE = z.object({ mirror: MIRROR });
const ASKED_PACE = {
  intervalMs: PACE.intervalMs.optional().describe('from one round to the next; a minute at first'),
  bytesPerSecond: PACE.bytesPerSecond.optional().describe('0, as at first: no limit'),
};

/** What a worker has found or done. */
const NOTE = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('heard'), news: MIRROR_NEWS, isInvited: z.boolean() }),
  /** It only wants the record as it is now. */
  z.object({ kind: z.literal('nothing') }),
  z.object({ kind: z.literal('access'), access: ACCESS }),
  z.object({ kind: z.literal('problem'), problem: z.string(), stuckCopy: z.string().optional() }),
  /** The options and projects of the primary's volume, before each round. Since feature level 4. */
  z.object({ kind: z.literal('options'), volume: name, policy: ASKED_POLICY, projects: NAMES }),
  /** Below that level: the primary's volume has other quotas than its copy. */
  z.object({ kind: z.literal('resized'), volume: name, quotaBytes: COUNT, quotaInodes: COUNT }),
  /** The volume has to be copied whole. */
  z.object({ kind: z.literal('lacking'), volume: name }),
  z.object({ kind: z.literal('synced'), round: ROUND }),
  /** All copies show the last whole round. */
  z.object({ kind: z.literal('settled') }),
]);

/** See {@link NOTE}. */
export type MirrorNote = z.output<typeof NOTE>;

function changed(did: string) {
  return { kind: 'mirror.changed', did } as const;
}

/** The partner is a restricted client. The handler finds its mirror by its token, and refuses all other callers. */
export const MIRROR_CALLS = {
  list: call({
    summary: 'All mirrors, with their lag',
    request: {},
    answer: z.object({ mirrors: z.array(MIRROR).readonly() }),
    roles: EVERYONE,
    http: { route: 'GET /v1/mirrors' },
  }),
  create: call({
    summary: 'Make a mirror of volumes, and the token with which its standby joins',
    request: {
      name,
      volumes: NAMES,
      ...ASKED_PACE,
      replace: flag('of a mirror that exists: its standby is cut off until it joins again'),
    },
    answer: ONE.extend({
      token: z.string().describe('shown this once'),
      expiresAt: z.string().describe('ISO 8601'),
      addresses: NAMES.describe('host:port of peers to join through'),
    }),
    roles: ADMINS,
    event: ({ request }) => changed(`made mirror '${request.name}'`),
    http: { route: 'POST /v1/mirrors' },
  }),
  join: call({
    summary: "Become a mirror's standby, with the identity that its token has got from the primary",
    request: { name, terms: MIRROR_TERMS, access: ACCESS },
    answer: ONE,
    roles: ADMINS,
    event: ({ request }) => changed(`joined mirror '${request.name}'`),
    http: { route: 'POST /v1/mirrors/{name}/join' },
  }),
  update: call({
    summary: "Change a mirror's interval or limit, on its primary",
    request: { name, ...ASKED_PACE },
    answer: ONE,
    roles: ADMINS,
    event: ({ request }) => changed(`changed mirror '${request.name}'`),
    http: { route: 'PATCH /v1/mirrors/{name}' },
  }),
  demote: call({
    summary:
      'Make the volumes read-only; the standby then fetches the rest, and becomes the primary',
    request: { name },
    answer: ONE,
    roles: ADMINS,
    event: ({ request }) => changed(`demoted this cluster in mirror '${request.name}'`),
    http: { route: 'POST /v1/mirrors/{name}/demote' },
  }),
  promote: call({
    summary: 'Begin to make this cluster the primary; repeat it until the role says so',
    request: { name, force: flag('without the primary: what it has not sent is missing here') },
    answer: ONE.extend({ isBegun: z.boolean().describe('by this call') }),
    roles: ADMINS,
    event: ({ request, answer }) =>
      answer.isBegun ? changed(`promoted this cluster in mirror '${request.name}'`) : undefined,
    http: { route: 'POST /v1/mirrors/{name}/promote' },
  }),
  resync: call({
    summary: "End a split-brain: keep this cluster's version as a snapshot, and become the standby",
    request: { name },
    answer: ONE.extend({ kept: z.string().describe('the name of that snapshot') }),
    roles: ADMINS,
    event: ({ request, answer }) =>
      changed(`ended the split-brain of mirror '${request.name}', and kept '${answer.kept}'`),
    http: { route: 'POST /v1/mirrors/{name}/resync' },
  }),
  drill: call({
    summary:
      'On a standby: clone the last whole round into volumes that can be written, all or none',
    request: { name, suffix: z.string().describe("what the clones' names end with") },
    answer: z.object({
      volumes: NAMES.describe('the clones'),
      at: z.string().describe('ISO 8601: the instant that they show'),
    }),
    roles: ADMINS,
    event: ({ request, answer }) =>
      changed(`made ${answer.volumes.join(', ')} for a drill of mirror '${request.name}'`),
    http: { route: 'POST /v1/mirrors/{name}/drill', pace: 'long' },
  }),
  remove: call({
    summary: 'End a mirror on this cluster; its volumes stay, and can be written',
    request: { name },
    answer: z.object({
      kept: z.string().optional().describe("on a standby: the last whole round's snapshot"),
    }),
    roles: ADMINS,
    event: ({ request }) => changed(`removed mirror '${request.name}'`),
    http: { route: 'DELETE /v1/mirrors/{name}' },
  }),
  describe: call({
    summary: "The mirror that the caller's token is of",
    request: {},
    answer: MIRROR_TERMS,
    roles: ['client'],
    right: open,
    wire: { method: 'registry.mirror-describe', by: 'leader' },
  }),
  exchange: call({
    summary: 'Tell the partner how this side stands; a standby gets the round to fetch',
    request: { side: SIDE, synced: ROUND.optional(), invitation: INVITATION.optional() },
    answer: MIRROR_NEWS,
    roles: ['client'],
    right: open,
    wire: { method: 'registry.mirror-exchange', by: 'confirmed-leader' },
  }),
  take: call({
    summary: 'The mirrors that a worker is to keep going, with their secrets',
    request: { worker: z.string().min(1).max(64), holding: NAMES },
    answer: trusted<{ readonly mirrors: readonly MirrorRecord[] }>(),
    roles: ADMINS,
    wire: { method: 'registry.mirror-take', by: 'leader' },
  }),
  note: call({
    summary: 'Record what a worker has found or done; `token` tells one pairing from the next',
    request: { name, token: z.string(), note: NOTE },
    answer: trusted<{ readonly mirror: MirrorRecord }>(),
    roles: ADMINS,
    wire: { method: 'registry.mirror-note', by: 'confirmed-leader' },
  }),
};
