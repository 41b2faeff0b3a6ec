/** The command lines of the keeper and of its helper. */
import { fileURLToPath } from 'node:url';

const KEEPER = fileURLToPath(new URL('./keeper.sh', import.meta.url));
const HELPER = fileURLToPath(new URL('./steps.main.ts', import.meta.url));

/** The arguments of `sh` for a keeper. The daemon's command line follows them. */
export function keeperCommand(mountpoint: string, state: string, volumes?: string): string[] {
  const options = volumes === undefined ? [] : ['--volumes', volumes];
  return [KEEPER, ...options, process.execPath, HELPER, mountpoint, state];
}

/** The arguments of Node.js to unmount, as a keeper does at TERM, what a daemon serves whose keeper was killed. */
export function unmountCommand(
  mountpoint: string,
  state: string,
  daemon: { readonly pid: number; readonly volumes: string | undefined },
): string[] {
  return [HELPER, mountpoint, state, daemon.volumes ?? '', 'unmount', String(daemon.pid)];
}
