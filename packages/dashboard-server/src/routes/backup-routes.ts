/** Routes that open the repositories of backups, which the peer never does. */
import { NOTHING } from '@holdfast/api/shapes/fields';
import { ASKED_POLICY } from '@holdfast/api/shapes/policy';
import { REPOSITORY_FIELDS } from '@holdfast/api/shapes/repository';
import { type Api, answers } from '@holdfast/node/http/api';
import { HoldfastError, isRepositoryName } from '@holdfast/protocol';
import { z } from 'zod';
import { reportAction } from '../audit-events.ts';
import { type DashboardParts, loggedWork, untilClosed } from './parts.ts';

const BACKUP = z
  .object({
    id: z.string(),
    at: z.string().describe('the moment whose content it has, ISO 8601'),
    volume: z.string(),
    isOwn: z.boolean().describe('made by this cluster'),
  })
  .meta({ id: 'Backup' });

const BACKUPS = '/ui/repositories/:name/backups';

const backups = () => import('../backups.ts');

/** Adds them. */
export function addBackups(api: Api, parts: DashboardParts): void {
  addRepository(api, parts);
  addListing(api, parts);
  addBackUp(api, parts);
  addRestore(api, parts);
}

function addRepository(api: Api, { peer, live }: DashboardParts): void {
  const { hosts, region, endpoint } = REPOSITORY_FIELDS;
  const schema = {
    summary:
      "Open or make a repository, and have the cluster know it, like 'holdfast backup repo add'",
    body: z.strictObject({
      name: z.string(),
      place: z
        .string()
        .regex(/^(\/|s3:|azure:)/, 'a place begins with /, s3: or azure:')
        .describe(REPOSITORY_FIELDS.place.description ?? ''),
      // restic drops them from a file, and would then not open the repository.
      password: z
        .string()
        .regex(/^\S(.*\S)?$/, 'a password is not empty, and has no blanks at its ends'),
      credentials: z.record(z.string().regex(/^(AWS|AZURE)_[A-Z0-9_]+$/), z.string()),
      hosts,
      region,
      endpoint,
      init: z.boolean().describe('make the repository if there is none'),
    }),
    response: answers(NOTHING),
  };
  api.post('/ui/repositories', { schema }, async ({ body, session }, reply) => {
    const { init, ...asked } = body;
    const admin = peer.adminFor(session);
    // The cluster would refuse these too, but only after a repository was made.
    if (!isRepositoryName(asked.name))
      throw new HoldfastError(
        'BAD_REQUEST',
        `'${asked.name}' is no name for a repository; use letters, digits and dashes`,
      );
    const { repositories } = await admin('GET /v1/repositories');
    if (repositories.some(({ name }) => name === asked.name))
      throw new HoldfastError(
        'CONFLICT',
        `there is a repository '${asked.name}'; choose another name`,
      );
    const found = await (await backups()).repositoryAt(asked, init, untilClosed(reply));
    await admin('POST /v1/repositories', { ...asked, ...found });
    live.admin.refresh();
    return {};
  });
}

function addListing(api: Api, { work }: DashboardParts): void {
  const list = {
    summary: "The backups of volumes in a repository, like 'holdfast backup ls'",
    params: z.object({ name: z.string() }),
    querystring: z.strictObject({}),
    response: answers(z.object({ backups: z.array(BACKUP), damaged: z.int() })),
  };
  // Opening a repository takes much memory and time (scrypt), so those who ask at once share one listing.
  const listing = new Map<
    string,
    Promise<{ backups: z.infer<typeof BACKUP>[]; damaged: number }>
  >();
  api.get(BACKUPS, { schema: list, config: { access: 'viewer' } }, ({ params: { name } }) => {
    const answer =
      listing.get(name) ??
      work
        .run(async (client) => (await backups()).listBackups(client, name))
        .finally(() => listing.delete(name));
    listing.set(name, answer);
    return answer;
  });
}

function addBackUp(api: Api, { work, live, log }: DashboardParts): void {
  const schema = {
    summary: "Back a volume up, like 'holdfast backup create'; it stops if the request is given up",
    params: z.object({ name: z.string() }),
    body: z.strictObject({ volume: z.string() }),
    response: answers(z.object({ id: z.string() })),
  };
  api.post(BACKUPS, { schema }, async ({ params, body: { volume }, session }, reply) => {
    const report = loggedWork(log, untilClosed(reply));
    const id = await work.run(async (client) => {
      const made = await (await backups()).backUp(
        client,
        { volume, repository: params.name },
        report,
      );
      const did = `asked for a backup of volume '${volume}'`;
      await reportAction(client, { user: session.name, kind: 'backup.asked', did, volume });
      return made;
    });
    live.admin.refresh();
    return { id };
  });
}

function addRestore(api: Api, { work, fill, live }: DashboardParts): void {
  const params = z.object({ name: z.string(), id: z.string() });
  const volume = z.string().describe('that the backup is of');
  const describe = {
    summary: 'The type and the size limit that the volume of a backup had',
    params,
    querystring: z.strictObject({ volume }),
    response: answers(z.object({ type: z.enum(['file', 'block']), quotaBytes: z.number() })),
  };
  api.get(`${BACKUPS}/:id`, { schema: describe }, ({ params, query }, reply) => {
    const source = { repository: params.name, volume: query.volume, backup: params.id };
    return work.run(async (client) =>
      (await backups()).describeBackup(client, source, untilClosed(reply)),
    );
  });
  const schema = {
    summary:
      'Begin to make a volume from a backup, or go on with one that has failed; the status tells how far it is',
    params,
    body: z.strictObject({
      volume,
      name: z.string().describe('of the new volume'),
      policy: ASKED_POLICY,
      withPolicy: z.boolean().describe('take the other options from the backup'),
    }),
    response: answers(NOTHING),
  };
  api.post(`${BACKUPS}/:id/restores`, { schema }, async ({ params, body, session }, reply) => {
    const { name, policy, withPolicy } = body;
    const source = { repository: params.name, volume: body.volume, backup: params.id };
    await work.run(async (client) => {
      // A backup that is gone would leave a failed volume.
      await (await backups()).describeBackup(client, source, untilClosed(reply));
      await client.volumes.createRestored(name, { source, withPolicy }, policy);
      const did = `began to restore backup ${params.id.slice(0, 8)} of '${body.volume}' as volume '${name}'`;
      await reportAction(client, { user: session.name, kind: 'restore.asked', did, volume: name });
    });
    fill(name);
    live.admin.refresh();
    return {};
  });
}
