/** Calls for a recovery from a lost majority. They need no quorum to begin. */
import { z } from 'zod';
import { ADMINS, call } from '../call.ts';
import { NAMES, NOTHING } from '../shapes/fields.ts';
import { RECOVERY_REPORT } from '../shapes/recovery.ts';

/** In the order in which a recovery makes them. */
export const RECOVERY_CALLS = {
  report: call({
    summary: 'What a recovery from a lost majority would do; changes nothing',
    request: {},
    answer: RECOVERY_REPORT,
    roles: ADMINS,
    http: { route: 'GET /v1/recovery', pace: 'long' },
  }),
  begin: call({
    summary: 'Give up all peers but the survivors, which then restart',
    request: {
      survivors: z.array(z.int().min(1)).min(1).describe('their numbers, as GET has listed them'),
    },
    answer: NOTHING,
    roles: ADMINS,
    event: () => ({
      kind: 'recovery.begun',
      did: 'began to recover the cluster from the loss of its quorum',
    }),
    http: { route: 'POST /v1/recovery' },
  }),
  resume: call({
    summary: 'Wait until all shards serve again, and mark the volumes that none has as lost',
    request: {},
    answer: z.object({ lostVolumes: NAMES }),
    roles: ADMINS,
    http: { route: 'POST /v1/recovery/resume', pace: 'long' },
  }),
  finish: call({
    summary: 'Note that the volumes have been checked, so that chunks may be deleted again',
    request: { incarnation: z.int().min(1) },
    answer: NOTHING,
    roles: ADMINS,
    event: () => ({ kind: 'recovery.finished', did: 'finished the recovery of the cluster' }),
    http: { route: 'POST /v1/recovery/finish' },
  }),
};
