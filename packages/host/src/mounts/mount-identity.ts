/** The copy of the host's identity that a mount keeps for when the data disk fails. */
import { rmSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ClientIdentity } from '@holdfast/client';
import { readSpareIdentity, spareIdentityPath } from '@holdfast/client/spare-identity';
import { memoryDirectoryOfKeeper, STATE_FILE } from '@holdfast/fuse-mount/restart';
import { keeperPid, type MountPoint, volumesDirectory } from './mount-point.ts';
import { mountsDirectory } from './mount-target.ts';

/** The certificate and key of the mount that shows containers their volumes at this path. Undefined without such a mount. */
export async function identityOfMount(volumesPath: string): Promise<ClientIdentity | undefined> {
  if (dirname(volumesPath) !== volumesDirectory()) return undefined;
  const stateDirectory = join(mountsDirectory(), basename(volumesPath));
  const keeper = keeperPid({ stateDirectory });
  if (keeper === undefined) return undefined;
  const journalDirectory = join(
    memoryDirectoryOfKeeper(stateDirectory, keeper),
    STATE_FILE.session,
  );
  return readSpareIdentity(journalDirectory).catch(() => undefined);
}

/** For a mount that ends without its keeper, which would do this. A copy in the keeper's own tmpfs ends by itself. */
export function removeSpareIdentity({ stateDirectory }: MountPoint): void {
  rmSync(spareIdentityPath(join(stateDirectory, STATE_FILE.session)), { force: true });
}
