/** Routes for what is in the repositories of backups. */
import { NOTHING } from '@holdfast/api/shapes/fields';
import { type Api, answers } from '@holdfast/node/http/api';
import { z } from 'zod';
import { reportAction } from '../audit-events.ts';
import type { DashboardParts } from './parts.ts';

const BACKUP = z
  .object({
    id: z.string(),
    at: z.string().describe('the moment whose content it has, ISO 8601'),
    volume: z.string(),
    isOwn: z.boolean().describe('made by this cluster'),
  })
  .meta({ id: 'Backup' });

const backupLists = () => import('../backup-lists.ts');

/** Adds them. */
export function addBackups(api: Api, { work, fill, live }: DashboardParts): void {
  const list = {
    summary: "The backups of volumes in a repository, like 'holdfast backup ls'",
    params: z.object({ name: z.string() }),
    querystring: z.strictObject({}),
    response: answers(z.object({ backups: z.array(BACKUP), damaged: z.int() })),
  };
  const all = '/ui/repositories/:name/backups';
  // Opening a repository takes much memory and time (scrypt), so those who ask at once share one listing.
  const listing = new Map<
    string,
    Promise<{ backups: z.infer<typeof BACKUP>[]; damaged: number }>
  >();
  api.get(all, { schema: list, config: { access: 'viewer' } }, ({ params: { name } }) => {
    const answer =
      listing.get(name) ??
      work
        .run(async (client) => (await backupLists()).listBackups(client, name))
        .finally(() => listing.delete(name));
    listing.set(name, answer);
    return answer;
  });
  const restore = {
    summary: 'Begin to make a volume from a backup; the status tells how far it is',
    params: z.object({ name: z.string() }).extend({ id: z.string() }),
    body: z.strictObject({
      volume: z.string().describe('that the backup is of'),
      name: z.string().describe('of the new volume'),
    }),
    response: answers(NOTHING),
  };
  api.post(`${all}/:id/restores`, { schema: restore }, async ({ params, body, session }) => {
    const source = { repository: params.name, volume: body.volume, backup: params.id };
    await work.run(async (client) => {
      await (await backupLists()).accessHere(client, params.name);
      await client.volumes.createRestored(body.name, { source, withPolicy: false });
      const did = `began to restore backup ${params.id.slice(0, 8)} of '${body.volume}' as volume '${body.name}'`;
      await reportAction(client, {
        user: session.name,
        kind: 'restore.asked',
        did,
        volume: body.name,
      });
    });
    fill(body.name);
    live.admin.refresh();
    return {};
  });
}
