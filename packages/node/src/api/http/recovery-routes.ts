/** Routes of the admin API for a recovery from a lost majority. They need no quorum to begin. */
import { z } from 'zod';
import type { Recovery } from '../../recovery/recovery.ts';
import { RECOVERY_REPORT } from '../../recovery/report.ts';
import type { Api } from './api.ts';
import { longCall } from './long-call.ts';
import * as schemas from './schemas.ts';

const config = { roles: ['node', 'admin'] } as const;
const about = { tags: ['cluster'], querystring: schemas.NO_QUERY };

/** Adds them, in the order in which a recovery calls them. */
export function addRecovery(api: Api, recovery: Recovery): void {
  const report = {
    ...about,
    summary: 'What a recovery from a lost majority would do; changes nothing',
    response: schemas.answers(RECOVERY_REPORT),
  };
  api.get('/v1/recovery', { schema: report, config }, (_request, reply) =>
    longCall(reply.raw, () => recovery.report()),
  );
  const begin = {
    ...about,
    summary: 'Give up all peers but the survivors, which then restart',
    body: z.strictObject({
      survivors: z.array(z.int().min(1)).min(1).describe('their numbers, as GET has listed them'),
    }),
    response: schemas.answers(schemas.NOTHING),
  };
  api.post('/v1/recovery', { schema: begin, config }, async ({ body }) => {
    await recovery.begin(body.survivors);
    return {};
  });
  const resume = {
    ...about,
    summary: 'Wait until all shards serve again, and mark the volumes that none has as lost',
    response: schemas.answers(z.object({ lostVolumes: z.array(z.string()).readonly() })),
  };
  api.post('/v1/recovery/resume', { schema: resume, config }, async (_request, reply) => ({
    lostVolumes: await longCall(reply.raw, () => recovery.resume()),
  }));
  const finish = {
    ...about,
    summary: 'Note that the volumes have been checked, so that chunks may be deleted again',
    body: z.strictObject({ incarnation: z.int().min(1) }),
    response: schemas.answers(schemas.NOTHING),
  };
  api.post('/v1/recovery/finish', { schema: finish, config }, async ({ body }) => {
    await recovery.finish(body.incarnation);
    return {};
  });
}
