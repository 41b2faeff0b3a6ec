/** Calls about which hosts use which volume, and what keeps their containers from harming each other's start. */
import {
  DATABASES,
  type ImageNews,
  ROOT_VOLUME,
  VOLUME_PROJECTS_MAX,
  type VolumeRecord,
} from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, MEMBERS, trusted } from '../call.ts';
import { needs } from '../rights/right.ts';
import { COUNT, flag, NOTHING, SINCE_REVISION, VOLUME_NUMBER } from '../shapes/fields.ts';
import { ONE_VOLUME } from '../shapes/volume.ts';

const name = z.string();
const host = z.string();
const RECORD = trusted<{ readonly volume: VolumeRecord }>();

/** A client may name only itself as the `host`. Docker makes these calls also on a host that only reads. */
export const ATTACHMENT_CALLS = {
  attach: call({
    summary: 'Note that a host uses a volume; answers the number of that use',
    request: { name, host, attempt: z.object({ by: z.uuid(), count: COUNT }).optional() },
    answer: trusted<{ readonly use: number }>(),
    roles: MEMBERS,
    right: needs('read'),
    event: ({ request }) => ({
      kind: 'volume.attached',
      did: `began to use volume '${request.name}'`,
      volume: request.name,
    }),
    wire: { method: 'registry.volume-attach', by: 'confirmed-leader' },
  }),
  detach: call({
    summary: 'End a use, unless that host has attached the volume again since',
    request: { name, host, use: COUNT },
    answer: RECORD,
    roles: MEMBERS,
    right: needs('read'),
    event: ({ request }) => ({
      kind: 'volume.detached',
      did: `stopped using volume '${request.name}'`,
      volume: request.name,
    }),
    wire: { method: 'registry.volume-detach', by: 'confirmed-leader' },
  }),
  release: call({
    summary: 'Forget that a host uses a volume; refused unless that host is known to be down',
    request: { name, host, since: SINCE_REVISION, force: flag('also when it may be up') },
    answer: ONE_VOLUME,
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'volume.released',
      did: `released volume '${request.name}' from host ${request.host}`,
      volume: request.name,
      host: request.host,
    }),
    http: { route: 'DELETE /v1/volumes/{name}/attachments/{host}' },
  }),
  noteDatabase: call({
    summary: "Note that a database's files were recognized in a volume; nothing for a reader",
    request: { name, database: z.enum(DATABASES), runsOn: host.optional() },
    answer: RECORD,
    roles: MEMBERS,
    right: needs('read'),
    wire: { method: 'registry.database-note', by: 'leader' },
  }),
  noteProjects: call({
    summary: 'Note that Compose projects or Swarm stacks use a volume; nothing for a reader',
    request: { name, projects: z.array(z.string().max(128)).max(VOLUME_PROJECTS_MAX).readonly() },
    answer: NOTHING,
    roles: MEMBERS,
    right: async ({ request, rights, pass }) => {
      rights.check('read', request.name);
      return rights.allows('write', request.name) ? pass() : {};
    },
    wire: { method: 'registry.projects-note', by: 'leader' },
  }),
  claimPopulate: call({
    summary: "Take or renew the claim to copy an image's files into a volume",
    request: { name, host, token: z.uuid() },
    answer: trusted<{ readonly isGranted: boolean }>(),
    roles: MEMBERS,
    right: async ({ request, rights, pass }) => {
      rights.check('read', request.name);
      return rights.allows('write', request.name) ? pass() : { isGranted: true };
    },
    wire: { method: 'registry.populate-claim', by: 'leader' },
  }),
  releasePopulate: call({
    summary: 'End that claim',
    request: { name, token: z.uuid() },
    answer: NOTHING,
    roles: MEMBERS,
    right: async ({ request, rights, pass }) => {
      rights.check('read', request.name);
      return rights.allows('write', request.name) ? pass() : {};
    },
    wire: { method: 'registry.populate-release', by: 'leader' },
  }),
  pollImages: call({
    summary: 'Report the block volumes that a host has mounted, and wait for what to do with them',
    request: {
      host,
      volumes: z.array(VOLUME_NUMBER).readonly(),
      known: z.array(z.uuid()).readonly(),
      met: z.array(z.uuid()).readonly(),
      onlyFlushes: z.boolean().exactOptional(),
    },
    answer: trusted<ImageNews>(),
    roles: MEMBERS,
    right: async ({ request, rights, pass, volumeNames }) => {
      const nameOf = await volumeNames();
      const isOwn = (one?: string): boolean => one !== undefined && rights.allows('write', one);
      // No volume has the root's number.
      const volumes = request.volumes.map((one) => (isOwn(nameOf(one)) ? one : ROOT_VOLUME));
      return pass({ ...request, volumes });
    },
    wire: { method: 'registry.images-poll', by: 'leader' },
  }),
};
