/** Calls about who may join and call: tokens, clients and certificates. */
import { z } from 'zod';
import { ADMINS, call, EVERYONE } from '../call.ts';
import { open } from '../rights/right.ts';
import { NAMES, NOTHING } from '../shapes/fields.ts';

const ROLE = z.enum(['node', 'client', 'admin']);
const GRANTS = NAMES.optional().describe(
  'of a restricted client, each NAME:read, NAME:write or NAME:manage, where * in NAME stands for any characters; absent: all volumes',
);
const LABEL = z
  .string()
  .optional()
  .describe('for people: whom or what it is for; one line of 1 to 100 characters');

const TOKEN = z
  .object({
    id: z.string(),
    role: ROLE,
    volumes: GRANTS,
    label: LABEL,
    expiresAt: z.string().describe('ISO 8601; empty: never'),
    revoked: z.boolean(),
    createdAt: z.string(),
  })
  .meta({ id: 'Token' });

/** A token with its secret. */
export const MADE_TOKEN = z.object({
  token: z.string().describe('shown this once'),
  id: z.string(),
  role: ROLE,
  volumes: GRANTS,
  label: LABEL,
  expiresAt: z.string(),
});

const CLIENT = z
  .object({
    name: z.string(),
    token: z.string().describe('the id of the token that it joined with'),
    serial: z.string().describe('of its certificate'),
    volumes: GRANTS,
    joinedAt: z.string().describe('ISO 8601'),
  })
  .meta({ id: 'Client' });

/** A client is a host that only mounts. */
export const ACCESS_CALLS = {
  caller: call({
    summary: 'Who calls, and in which role; also without a quorum',
    request: {},
    answer: z.object({
      name: z.string(),
      role: z.enum([...ROLE.options, 'viewer']),
      volumes: GRANTS,
    }),
    roles: EVERYONE,
    right: open,
    http: { route: 'GET /v1/caller' },
  }),
  listTokens: call({
    summary: 'All tokens, without their secrets',
    request: {},
    answer: z.object({ tokens: z.array(TOKEN).readonly() }),
    roles: ADMINS,
    http: { route: 'GET /v1/tokens' },
  }),
  createToken: call({
    summary: 'Make a join token; its text is shown once',
    request: {
      role: ROLE.default('node'),
      volumes: GRANTS,
      label: LABEL,
      expires: z
        .string()
        .optional()
        .describe('such as 30m, 12h, 7d or never; when absent 24h, and never for a client'),
    },
    answer: MADE_TOKEN,
    roles: ADMINS,
    event: ({ answer: { id, role, volumes, label } }) => ({
      kind: 'token.created',
      did: `made token ${id}${label ? ` ('${label}')` : ''} for the role ${role}${volumes ? `, restricted to ${volumes.join(', ')}` : ''}`,
    }),
    http: { route: 'POST /v1/tokens' },
  }),
  revokeToken: call({
    summary: 'Make a token worthless; hosts that joined with it stay, unless it is restricted',
    request: { id: z.string() },
    answer: NOTHING,
    roles: ADMINS,
    event: ({ request }) => ({ kind: 'token.revoked', did: `revoked token ${request.id}` }),
    http: { route: 'DELETE /v1/tokens/{id}' },
  }),
  listClients: call({
    summary: 'The hosts that have joined as clients, by name',
    request: {},
    answer: z.object({ clients: z.array(CLIENT).readonly() }),
    roles: ADMINS,
    http: { route: 'GET /v1/clients' },
  }),
  removeClient: call({
    summary: "Revoke a client's certificate, which cuts its connections and frees its name",
    request: { name: z.string() },
    answer: NOTHING,
    roles: ADMINS,
    event: ({ request: { name } }) => ({
      kind: 'host.removed',
      did: `removed client ${name} from the cluster`,
      host: name,
    }),
    http: { route: 'DELETE /v1/clients/{name}' },
  }),
  revokeCertificate: call({
    summary: 'Revoke a certificate by its serial number',
    request: { serial: z.string().describe('hexadecimal') },
    answer: NOTHING,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'certificate.revoked',
      did: `revoked the serial number ${request.serial}`,
    }),
    http: { route: 'DELETE /v1/certificates/{serial}' },
  }),
};
