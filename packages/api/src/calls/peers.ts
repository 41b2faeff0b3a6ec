/** Calls that list peers, empty them, and take them out of the cluster. */
import type { PeerNumber } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, EVERYONE } from '../call.ts';
import type { AnsweredCall, UserAction } from '../events.ts';
import { open } from '../rights/right.ts';
import { flag, NOTHING, PEER_NUMBER } from '../shapes/fields.ts';
import { NODE } from '../shapes/peer.ts';
import { MADE_TOKEN } from './access.ts';

const aboutHost =
  (kind: string, did: (host: string) => string) =>
  ({ request, peerName }: AnsweredCall<{ number: PeerNumber }, unknown>): UserAction => {
    const host = peerName(request.number);
    return { kind, did: did(`host ${host}`), host };
  };

/** The admin API calls a peer a node. */
export const PEER_CALLS = {
  list: call({
    summary: 'All peers',
    request: {},
    answer: z.object({ nodes: z.array(NODE).readonly() }),
    roles: EVERYONE,
    right: open,
    http: { route: 'GET /v1/nodes' },
  }),
  get: call({
    summary: 'One peer',
    request: { number: PEER_NUMBER },
    answer: z.object({ node: NODE }),
    roles: EVERYONE,
    right: open,
    http: { route: 'GET /v1/nodes/{number}' },
  }),
  remove: call({
    summary: 'Forget a peer for good and revoke its certificates',
    request: { number: PEER_NUMBER, force: flag('even when data may be lost with it') },
    answer: NOTHING,
    roles: ADMINS,
    event: aboutHost('host.removed', (host) => `removed ${host} from the cluster`),
    http: { route: 'DELETE /v1/nodes/{number}', pace: 'long' },
  }),
  drain: call({
    summary: 'Have a peer emptied; the status tells what is left. Refused when it endangers data',
    request: { number: PEER_NUMBER, force: flag('also when that leaves too few copies') },
    answer: NOTHING,
    roles: ADMINS,
    event: aboutHost('host.drained', (host) => `began to drain ${host}`),
    http: { route: 'POST /v1/nodes/{number}/drain' },
  }),
  activate: call({
    summary: 'Give a drained peer data again',
    request: { number: PEER_NUMBER },
    answer: NOTHING,
    roles: ADMINS,
    event: aboutHost('host.activated', (host) => `activated ${host}`),
    http: { route: 'POST /v1/nodes/{number}/activate' },
  }),
  replace: call({
    summary:
      'Make a token with which one new host takes the place of a peer that is gone for good. Refused when that lives, or data may be lost with it',
    request: { number: PEER_NUMBER, force: flag('even when data may be lost with it') },
    answer: MADE_TOKEN,
    roles: ADMINS,
    event: aboutHost('token.created', (host) => `made a token that replaces ${host}`),
    http: { route: 'POST /v1/nodes/{number}/replace', pace: 'long' },
  }),
};
