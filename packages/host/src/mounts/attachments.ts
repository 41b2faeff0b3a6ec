/** The attached volumes of this host. */

import { join } from 'node:path';
import { Attachments, ClusterUses } from '@holdfast/attachment';
import type { ClientIdentity, ClusterClient } from '@holdfast/client';
import { HoldfastError } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { startAdvice } from '@holdfast/runtime/installation';
import {
  mainMountOf,
  mountPoint,
  stateName,
  volumesDirectory,
  volumesPathOf,
} from './mount-point.ts';
import { canonicalPath } from './mount-target.ts';

/** Where all users of a host keep their records, and mount images. It is the host's, as the cluster's record of use is. */
export function attachmentsDirectory({
  clusterId,
  name,
}: Pick<ClientIdentity, 'clusterId' | 'name'>): string {
  return join(canonicalPath(volumesDirectory()), `${stateName(`/${clusterId}/${name}`)}.attached`);
}

/** The mount of this host on which volumes are attached. CONFLICT without any. */
export function attachingMount(dataDirectory: string): string {
  const mount = mainMountOf(dataDirectory);
  if (mount !== undefined) return mount.path;
  throw new HoldfastError(
    'CONFLICT',
    `the cluster is not mounted on this host; ${startAdvice("start 'holdfast run' or 'holdfast mount' first")}`,
  );
}

/** For one user. `mountPath` is where the cluster is mounted, for the host or for containers. */
export function hostAttachments(options: {
  readonly client: ClusterClient;
  readonly mountPath: string;
  readonly user: string;
  readonly log: Log;
}): Attachments {
  const { client, mountPath, user, log } = options;
  const { identity } = client.cluster;
  const mount = mountPoint(mountPath);
  return new Attachments({
    cluster: new ClusterUses(client),
    host: identity.name,
    user,
    mountRoot: volumesPathOf(mount) ?? mount.path,
    directory: attachmentsDirectory(identity),
    log,
  });
}
