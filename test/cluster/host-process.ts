/** Starts `holdfast run` for a peer of a local cluster, apart from this machine's own Docker and configuration. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { LAUNCHER } from '../demo/launcher.ts';
import type { LocalPeer } from '../demo/local-cluster.ts';

const IN_MEMORY =
  '/etc/holdfast /etc/docker /run/docker /run/holdfast/driver /run/holdfast/volumes "$0"';

/** A running `holdfast run`. */
export interface WholeHost {
  readonly run: ChildProcess;
  readonly stopped: Promise<unknown>;
  /** In the mount namespace of `run`. */
  readonly mountPath: string;
}

/** Starts it in place of the peer, in a mount namespace of its own. `log` is the file for its standard error, and `prepare` a shell command to run there first. */
export async function spawnHost(
  peer: LocalPeer,
  { log, prepare = ':' }: { readonly log: string; readonly prepare?: string },
  ...options: readonly string[]
): Promise<WholeHost> {
  await peer.stopNode();
  const script = [
    // Copies of the mounts of other tests would keep these from ending.
    'umount -a -c -l -t fuse.holdfast,fuseblk.holdfast || true',
    // This machine is not to remember the peer, nor to keep an immutable mountpoint.
    `for path in ${IN_MEMORY}; do mkdir -p "$path"; mount -t tmpfs -o mode=700 none "$path"; done`,
    'if [ -S /var/run/docker.sock ]; then mount --bind /dev/null /var/run/docker.sock; fi',
    prepare,
    `exec "$@" 2>'${log}'`,
  ].join('; ');
  const host = ['-m', 'sh', '-ec', script, peer.mountPath, LAUNCHER, '--data', peer.dataDirectory];
  const mountPath = join(peer.mountPath, 'cluster');
  const parts = ['--mount-path', mountPath, ...options];
  const run = spawn('unshare', [...host, 'run', ...parts], { stdio: 'ignore' });
  const stopped = once(run, 'exit');
  return { run, stopped, mountPath };
}

/** The process ids of the children of a process. */
export function childrenOf(pid: number): number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8');
  return children.match(/\d+/g)?.map(Number) ?? [];
}
