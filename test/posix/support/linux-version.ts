/** For tests of what only newer kernels do. */
import { release } from 'node:os';

/** Whether this kernel has at least a version such as '6.18'. */
export function isLinuxFrom(version: string): boolean {
  return release().localeCompare(version, 'en', { numeric: true }) >= 0;
}
