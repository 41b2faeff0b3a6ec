import { closeSync, constants, openSync } from 'node:fs';
import { makeImmutable } from '@holdfast/linux/ioctl';
import { HoldfastError } from '@holdfast/protocol';

/**
 * Keeps everyone, root too, from writing into a mountpoint while nothing is mounted there: it would be
 * lost from sight with the next mount. Lasts until `chattr -i`. Throws ENOTSUP where the file system does
 * not know that, or CAP_LINUX_IMMUTABLE is missing.
 */
export function guardMountpoint(path: string): void {
  const directory = openSync(path, constants.O_RDONLY | constants.O_DIRECTORY);
  const result = makeImmutable(directory);
  closeSync(directory);
  if (result < 0)
    throw new HoldfastError('ENOTSUP', `${path} cannot be made immutable (errno ${-result})`);
}
