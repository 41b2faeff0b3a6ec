/** Turns a NodePublishVolume into a use of the host's attachments. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import type { Attachments, LocalUse } from '@holdfast/attachment';
import { MOUNT_FLAGS, meaningOf, mountOptionsOf } from '../capabilities.ts';
import type { PublishRequest, VolumeCapability } from '../protocol/messages.ts';
import { CsiRefusal } from '../protocol/status-codes.ts';

/** A kubelet's target: the pod's directory, and the name of the PersistentVolume. */
const OF_KUBELET = /^(.+)\/volumes\/kubernetes\.io~csi\/([^/]+)\/mount$/;

/** A use whose id is its target. */
export type WantedTarget = Parameters<Attachments['attach']>[1] & { readonly target: string };

/** Throws INVALID_ARGUMENT. */
export function wantedUse(request: PublishRequest, capability: VolumeCapability): WantedTarget {
  const target = targetOf(request.targetPath);
  const { isReadOnly = false, isExclusive = false } = meaningOf(capability) ?? {};
  const options = mountOptionsOf(capability);
  const namespace = request.volumeContext['csi.storage.k8s.io/pod.namespace'];
  const pod = request.volumeContext['csi.storage.k8s.io/pod.name'];
  const [, podDirectory, volume] = OF_KUBELET.exec(target) ?? [];
  return {
    id: target,
    target,
    isReadOnly: isReadOnly || request.readonly || options.includes('ro'),
    isExclusive,
    flags: MOUNT_FLAGS.filter((flag) => options.includes(flag)),
    ...(pod !== undefined && { label: `${namespace}/${pod}` }),
    ...(volume !== undefined && { subPaths: `${podDirectory}/volume-subpaths/${volume}` }),
  };
}

/** Whether a repeated call asks for the same. */
export function isAlike(known: LocalUse, wanted: WantedTarget): boolean {
  return (
    known.isReadOnly === wanted.isReadOnly &&
    known.isExclusive === wanted.isExclusive &&
    known.flags?.join() === wanted.flags?.join()
  );
}

/** The path as a table of mounts spells it. Throws INVALID_ARGUMENT. */
export function targetOf(path: string): string {
  if (isAbsolute(path)) return mountPointOf(path);
  throw new CsiRefusal('INVALID_ARGUMENT', `the target path '${path}' is not absolute`);
}

/** Follows the symbolic links above a path, as to a kubelet's directory on another disk. The path itself may be a dead mount. */
export function mountPointOf(path: string): string {
  const whole = resolve(path);
  const parent = dirname(whole);
  return join(existsSync(parent) ? realpathSync(parent) : mountPointOf(parent), basename(whole));
}
