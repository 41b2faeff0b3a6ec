/** Every call of the control plane. CONTRIBUTING.md says how to add one. */

import type { Call } from './call.ts';
import { ACCESS_CALLS } from './calls/access.ts';
import { ATTACHMENT_CALLS } from './calls/attachments.ts';
import { AUTHORITY_CALLS } from './calls/authority.ts';
import { BACKUP_CALLS } from './calls/backups.ts';
import { BUCKET_CALLS } from './calls/bucket.ts';
import { CLUSTER_CALLS } from './calls/cluster.ts';
import { DISK_CALLS } from './calls/disks.ts';
import { HISTORY_CALLS } from './calls/history.ts';
import { HOOK_CALLS } from './calls/hooks.ts';
import { MIRROR_CALLS } from './calls/mirrors.ts';
import { PEER_CALLS } from './calls/peers.ts';
import { RECOVERY_CALLS } from './calls/recovery.ts';
import { REPOSITORY_CALLS } from './calls/repositories.ts';
import { RESTORE_CALLS } from './calls/restores.ts';
import { SCHEDULE_CALLS } from './calls/schedules.ts';
import { SNAPSHOT_CALLS } from './calls/snapshots.ts';
import { TRASH_CALLS } from './calls/trash.ts';
import { VOLUME_CALLS } from './calls/volumes.ts';

/** By family, and then by name. The family is the tag of a route in the OpenAPI document. */
export const CALLS = {
  cluster: CLUSTER_CALLS,
  nodes: PEER_CALLS,
  disks: DISK_CALLS,
  recovery: RECOVERY_CALLS,
  volumes: VOLUME_CALLS,
  attachments: ATTACHMENT_CALLS,
  snapshots: SNAPSHOT_CALLS,
  trash: TRASH_CALLS,
  bucket: BUCKET_CALLS,
  repositories: REPOSITORY_CALLS,
  backups: BACKUP_CALLS,
  schedules: SCHEDULE_CALLS,
  hooks: HOOK_CALLS,
  restores: RESTORE_CALLS,
  mirrors: MIRROR_CALLS,
  tokens: ACCESS_CALLS,
  authority: AUTHORITY_CALLS,
  history: HISTORY_CALLS,
};

/** The name of a family of calls. */
export type Family = keyof typeof CALLS;

/** The types of a family's calls, by name. */
export type TypesOf<Of extends Family> = {
  [Name in keyof (typeof CALLS)[Of]]: (typeof CALLS)[Of][Name] extends Call<infer Types>
    ? Types
    : never;
};

/** The types of any call. */
export type AnyCallTypes = { [Of in Family]: TypesOf<Of>[keyof TypesOf<Of>] }[Family];

/** A row with its place in the table. */
export interface NamedCall extends Call {
  readonly family: Family;
  readonly name: string;
}

/** All rows. */
export const ALL_CALLS: readonly NamedCall[] = Object.entries(CALLS).flatMap(([family, calls]) =>
  Object.entries<Call>(calls).map(([name, row]) => ({ ...row, family: family as Family, name })),
);
