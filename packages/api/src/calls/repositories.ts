/** Calls about the repositories of backups that the cluster knows by name. */
import type {
  BucketAccess,
  DefaultSchedule,
  RepositoryAccess,
  RepositoryRecord,
} from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, EVERYONE, trusted } from '../call.ts';
import { closed } from '../rights/right.ts';
import { COUNT, flag, NOTHING } from '../shapes/fields.ts';
import { REPOSITORY, REPOSITORY_FIELDS } from '../shapes/repository.ts';

const name = z.string();
const ONE = z.object({ repository: REPOSITORY });

/** A repository has backups of all volumes, so none of this is for a restricted client. */
export const REPOSITORY_CALLS = {
  list: call({
    summary: 'The repositories of backups that are known by name, without what opens them',
    request: {},
    answer: trusted<{ readonly repositories: readonly RepositoryRecord[] }>(),
    roles: EVERYONE,
    // Its commands ask before they back up to a place of their own.
    right: async ({ isWire }) => {
      if (isWire) return { repositories: [] };
      throw closed('listing the repositories');
    },
    http: {
      route: 'GET /v1/repositories',
      shown: {
        answer: z.object({ repositories: z.array(REPOSITORY).readonly() }),
        of: (answer) => answer,
      },
    },
    wire: { method: 'registry.repositories', by: 'leader' },
  }),
  get: call({
    summary: 'One repository',
    request: { name },
    answer: ONE,
    roles: EVERYONE,
    http: { route: 'GET /v1/repositories/{name}' },
  }),
  access: call({
    summary: 'One repository with its password and credentials, if there is one of that name',
    request: { name },
    answer: trusted<{ readonly access?: RepositoryAccess }>(),
    roles: ADMINS,
    wire: { method: 'registry.repository-access', by: 'leader' },
  }),
  settings: call({
    summary: 'The settings and secrets that a worker saves beside the backups, for a rebuild',
    request: {},
    answer: trusted<{
      readonly repositories: readonly RepositoryAccess[];
      readonly defaultSchedules: readonly DefaultSchedule[];
      readonly bucket: BucketAccess | undefined;
      readonly webhook: string | undefined;
    }>(),
    roles: ADMINS,
    wire: { method: 'registry.settings', by: 'leader' },
  }),
  add: call({
    summary: 'Have the cluster know a repository by name; nobody looks whether it can be opened',
    request: {
      ...REPOSITORY_FIELDS,
      password: z.string().describe('never answered again'),
      credentials: z
        .record(z.string(), z.string())
        .default({})
        .describe('variables such as AWS_SECRET_ACCESS_KEY; never answered again'),
      replace: flag('replace the repository that has this name'),
    },
    answer: ONE,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'repository.added',
      did: `added repository '${request.name}'`,
    }),
    http: { route: 'POST /v1/repositories' },
  }),
  schedule: call({
    summary: 'Have a repository pruned and verified by schedule',
    request: {
      name,
      pruneSchedule: z.string().exactOptional().describe("when it is pruned; '' takes it away"),
      verifySchedule: z.string().exactOptional().describe("when it is verified; '' takes it away"),
      verifyParts: COUNT.exactOptional().describe(
        'each verification reads the next one of so many parts',
      ),
    },
    answer: ONE,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'repository.changed',
      did: `changed the schedules of repository '${request.name}'`,
    }),
    http: { route: 'PATCH /v1/repositories/{name}' },
  }),
  run: call({
    summary: 'Ask for a run of its schedule at once',
    request: { name, kind: z.enum(['prune', 'verify', 'renew']) },
    answer: NOTHING,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'repository.asked',
      did: `asked to ${request.kind === 'renew' ? 'renew the locks of' : request.kind} repository '${request.name}'`,
    }),
    http: { route: 'POST /v1/repositories/{name}/{kind}' },
  }),
  remove: call({
    summary: 'Forget a repository and what opens it; what is in it stays',
    request: { name },
    answer: NOTHING,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'repository.removed',
      did: `removed repository '${request.name}'`,
    }),
    http: { route: 'DELETE /v1/repositories/{name}' },
  }),
};
