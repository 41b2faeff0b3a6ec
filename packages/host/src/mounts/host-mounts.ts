/** This host's mount and attachments, for work that writes files into a block volume. */
import type { HostMounts } from '@holdfast/volume-jobs/block/image-files';
import { mainMountOf } from './mount-point.ts';

const QUIET = { debug() {}, info() {}, warn() {}, error() {} };

/** Nothing is looked at or loaded before it is needed. */
export function hostMounts(dataDirectory: string): HostMounts {
  return {
    mountPath: () => mainMountOf(dataDirectory)?.path,
    async whileAttached({ client, mountPath, name }, work) {
      const [{ COMMAND_USER: user }, { hostAttachments }] = await Promise.all([
        import('@holdfast/attachment'),
        import('./attachments.ts'),
      ]);
      return hostAttachments({ client, mountPath, user, log: QUIET }).whileAttached(name, work);
    },
  };
}
