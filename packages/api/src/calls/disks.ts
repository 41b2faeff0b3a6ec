/** Calls that add and drain the disks of the peer that answers. The status lists those of all peers. */
import { DISK_CLASSES } from '@holdfast/protocol';
import { z } from 'zod';
import { ADMINS, call, MEMBERS } from '../call.ts';
import { COUNT, flag } from '../shapes/fields.ts';
import { DISK } from '../shapes/peer.ts';

const PATH = z
  .string()
  .max(4096)
  .refine((path) => path.startsWith('/'), 'an absolute path is needed')
  .describe('where the disk is mounted, as the peer sees it');

/** All work without a quorum. */
export const DISK_CALLS = {
  list: call({
    summary: 'The disks of this host',
    request: {},
    answer: z.object({ disks: z.array(DISK).readonly() }),
    roles: MEMBERS,
    http: { route: 'GET /v1/disks' },
  }),
  add: call({
    summary: 'Give this host another disk. One that it has already keeps its data',
    request: {
      path: PATH,
      class: z.enum(DISK_CLASSES),
      capacityBytes: COUNT.optional().describe('that chunks may take; 0: all of the disk'),
    },
    answer: DISK,
    roles: ADMINS,
    event: ({ answer }) => ({
      kind: 'disk.added',
      did: `added the disk ${answer.path} as ${answer.class}`,
    }),
    http: { route: 'POST /v1/disks' },
  }),
  drain: call({
    summary: "Begin to move a disk's data to the other disks of this host. It is then forgotten",
    request: { path: PATH, force: flag('forget the disk at once, and move nothing') },
    answer: z.object({ path: PATH }),
    roles: ADMINS,
    event: ({ request }) => ({
      kind: 'disk.drained',
      did: `${request.force ? 'gave up' : 'began to drain'} the disk ${request.path}`,
    }),
    http: { route: 'POST /v1/disks/drain' },
  }),
};
