/** Calls about removed volumes, which can be brought back. */
import { z } from 'zod';
import { ADMINS, call, EVERYONE, MEMBERS, trusted } from '../call.ts';
import { checkNumbered, ownVolumes } from '../rights/right.ts';
import { COUNT, NOTHING, SINCE_REVISION, VOLUME_NUMBER } from '../shapes/fields.ts';
import { ONE_VOLUME, type VolumePage } from '../shapes/volume.ts';

const TRASHED = z
  .object({
    number: VOLUME_NUMBER.describe('tells volumes of one name apart'),
    name: z.string(),
    createdAt: z.string(),
    removedAt: z.string().describe('ISO 8601'),
    until: z.string().describe('when it is deleted for good'),
    clones: COUNT.optional().describe(
      'below feature level 4: the clones that keep it, also those in the trash',
    ),
    snapshots: COUNT.describe('that it has'),
    cloneOf: VOLUME_NUMBER.optional().describe('the volume that it was cloned from'),
    bytes: COUNT.optional().describe(
      'that deleting it gives back, once for all copies; absent until it is measured',
    ),
  })
  .meta({ id: 'TrashedVolume' });

const ONE = { number: VOLUME_NUMBER, since: SINCE_REVISION };

/** Several removed volumes may have one name, so these calls go by numbers. */
export const TRASH_CALLS = {
  records: call({
    summary: 'The records of the removed volumes whose number is above `after`, some at a time',
    request: { after: z.number().optional() },
    answer: trusted<VolumePage>(),
    roles: MEMBERS,
    right: ownVolumes,
    wire: { method: 'registry.trash', by: 'leader' },
  }),
  list: call({
    summary: 'Removed volumes that can be brought back, those removed last first',
    request: {},
    answer: z.object({ volumes: z.array(TRASHED).readonly() }),
    roles: EVERYONE,
    right: ownVolumes,
    http: { route: 'GET /v1/trash' },
  }),
  restore: call({
    summary: 'Bring a removed volume back, with all that it had',
    request: { ...ONE, name: z.string().optional().describe('its own when absent') },
    answer: ONE_VOLUME,
    roles: MEMBERS,
    right: async (guarded) => {
      const { number, name } = guarded.request;
      await checkNumbered(guarded, 'manage', number);
      if (name !== undefined) guarded.rights.check('manage', name);
      return guarded.pass();
    },
    event: ({ answer: { volume } }) => ({
      kind: 'trash.restored',
      did: `brought volume '${volume.name}' back from the trash`,
      volume: volume.name,
    }),
    http: { route: 'POST /v1/trash/{number}/restore' },
  }),
  delete: call({
    summary: 'Delete a removed volume for good; its clones keep what they show',
    request: ONE,
    answer: trusted<{ readonly name: string }>(),
    roles: ADMINS,
    event: ({ answer: { name } }) => ({
      kind: 'trash.deleted',
      did: `deleted volume '${name}' from the trash for good`,
      volume: name,
    }),
    http: { route: 'DELETE /v1/trash/{number}', shown: { answer: NOTHING, of: () => ({}) } },
  }),
};
