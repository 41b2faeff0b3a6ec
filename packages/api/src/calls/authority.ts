/** Calls about the cluster's certificate authority. */
import { AUTHORITY_STEPS } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call } from '../call.ts';

const HOST = z.object({
  name: z.string(),
  role: z.enum(['node', 'client']),
  state: z
    .enum(['current', 'changing', 'left-out'])
    .describe(
      "changing: it goes on by itself, when it runs; left-out: it needs 'holdfast join' with a new token",
    ),
  isPresent: z
    .boolean()
    .describe('it runs and its key is on record, so it would take part in a new replacement'),
  isAwaited: z.boolean().describe('the present step waits for it'),
});

const AUTHORITY = z
  .object({
    number: z.int().describe("of the newest authority; that of 'holdfast init' is 1"),
    step: z.enum(AUTHORITY_STEPS).describe('done: no replacement is under way'),
    hosts: z.array(HOST).readonly(),
    obstacle: z.string().optional().describe('why no replacement can begin now'),
  })
  .meta({ id: 'Authority' });

/** A member, and how it stands to the newest authority. */
export type AuthorityHost = z.infer<typeof HOST>;

/** How far a replacement is, or whom one would include. */
export type AuthorityReport = z.infer<typeof AUTHORITY>;

/** Both need feature level 3. */
export const AUTHORITY_CALLS = {
  showAuthority: call({
    summary: 'The certificate authority, and which hosts have changed to it',
    request: {},
    answer: AUTHORITY,
    roles: ADMINS,
    http: { route: 'GET /v1/authority' },
  }),
  replaceAuthority: call({
    summary: 'Begin to replace the certificate authority; the cluster goes on with it by itself',
    request: {
      replaces: z
        .int()
        .min(1)
        .describe('the number of the present one; with another, nothing begins'),
      waitMs: z
        .int()
        .min(1_000)
        .max(3_600_000)
        .default(60_000)
        .describe('how long each step waits for a host before it leaves that one out'),
    },
    answer: AUTHORITY,
    roles: ADMINS,
    event: ({ request, answer }) =>
      answer.step !== 'done' && answer.number > request.replaces
        ? { kind: 'authority.replaced', did: 'began to replace the certificate authority' }
        : undefined,
    http: { route: 'POST /v1/authority' },
  }),
};
