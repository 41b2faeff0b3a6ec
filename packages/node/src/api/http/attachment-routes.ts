/** Routes of the admin API on which hosts use which volume. */
import type { VolumeLifecycle } from '../../volumes/volumes.ts';
import type { Api } from './api.ts';
import * as schemas from './schemas.ts';

/** Adds them. */
export function addAttachments(api: Api, volumes: VolumeLifecycle): void {
  const release = {
    summary: 'Forget that a host uses a volume; refused unless that host is known to be down',
    tags: ['volumes'],
    params: schemas.ATTACHMENT,
    querystring: schemas.FORCE.extend(schemas.SINCE_REVISION.shape),
    response: schemas.answers(schemas.ONE_VOLUME),
  };
  api.delete(
    '/v1/volumes/:name/attachments/:host',
    { schema: release, config: { roles: ['node', 'admin'] } },
    async ({ params: { name, host }, query: { force, since } }) => {
      return { volume: await volumes.release(name, host, force, { since }) };
    },
  );
}
