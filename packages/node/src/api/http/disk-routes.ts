/** Routes of the admin API that add and drain the disks of the peer that answers. The status lists those of all peers. */
import { isAbsolute } from 'node:path';
import type { DiskSet } from '@holdfast/chunk-store';
import { type ClusterMap, DISK_CLASSES, HoldfastError, levelOf } from '@holdfast/protocol';
import { z } from 'zod';
import { listedPath, pathForDisk } from '../../space/disk-path.ts';
import type { HostEncryption } from '../../space/host-encryption.ts';
import type { Api } from './api.ts';
import { answers, DISK, NO_QUERY } from './schemas.ts';

const PATH = z
  .string()
  .max(4096)
  .refine(isAbsolute, 'an absolute path is needed')
  .describe('where the disk is mounted, as the peer sees it');
const ADD = z.strictObject({
  path: PATH,
  class: z.enum(DISK_CLASSES),
  capacityBytes: z.int().min(0).optional().describe('that chunks may take; 0: all of the disk'),
});
const DRAIN = z.strictObject({
  path: PATH,
  force: z.boolean().default(false).describe('forget the disk at once, and move nothing'),
});
const DISKS = z.object({ disks: z.array(DISK).readonly() });

/** What the routes call. */
export interface DiskOperations {
  readonly store: Pick<DiskSet, 'disks' | 'report'>;
  readonly hostName: string;
  readonly map: () => ClusterMap;
  readonly encryption: Pick<HostEncryption, 'refusePlain'>;
}

/** Adds them. All work without a quorum. */
export function addDisks(api: Api, { store, hostName, map, encryption }: DiskOperations): void {
  const common = { tags: ['disks'], querystring: NO_QUERY };
  const config = { roles: ['node', 'admin'] } as const;
  const list = { ...common, summary: 'The disks of this host', response: answers(DISKS) };
  api.get('/v1/disks', { schema: list }, async () => ({ disks: store.report() }));
  const add = {
    ...common,
    summary: 'Give this host another disk. One that it has already keeps its data',
    body: ADD,
    response: answers(DISK),
  };
  api.post('/v1/disks', { schema: add, config }, async ({ body }) => {
    if (levelOf(map()) < 2) {
      throw new HoldfastError(
        'CONFLICT',
        "several disks need feature level 2; finish the upgrade with 'holdfast cluster upgrade'",
      );
    }
    if (map().peers.some(({ name, isWitness }) => name === hostName && isWitness === true)) {
      throw new HoldfastError(
        'CONFLICT',
        `${hostName} is a witness and keeps no file data; add the disk to one of the other hosts`,
      );
    }
    const path = await pathForDisk(body.path, store.report());
    // No key comes through the API: a command would run as root for whoever may call it.
    const check = async (segments: string): Promise<void> => encryption.refusePlain(segments);
    return store.disks.add({ ...body, path }, check).catch((cause: unknown) => {
      if (cause instanceof HoldfastError) throw cause;
      const text = `cannot use ${path}: ${(cause as Error).message}; the peer must be able to write there`;
      throw new HoldfastError('BAD_REQUEST', text, { cause });
    });
  });
  const drain = {
    ...common,
    summary: "Begin to move a disk's data to the other disks of this host. It is then forgotten",
    body: DRAIN,
    response: answers(z.object({ path: PATH })),
  };
  api.post('/v1/disks/drain', { schema: drain, config }, async ({ body }) => {
    const path = await listedPath(body.path, store.report());
    await (body.force ? store.disks.forget(path) : store.disks.drain(path));
    return { path };
  });
}
