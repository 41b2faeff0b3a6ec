/** `holdfast run` on a peer of a local cluster, apart from this machine's own Docker and configuration. */
import { readFileSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import { type LocalPeer, until } from '../demo/local-cluster.ts';
import { childrenOf, spawnHost, type WholeHost } from './host-process.ts';

export type { WholeHost };

/** Starts it in place of the peer, in a mount namespace of its own, until the test ends. Resolves when it has mounted. */
export async function startWholeHost(
  peer: LocalPeer,
  ...options: readonly string[]
): Promise<WholeHost> {
  // No part may depend on its log.
  const host = await spawnWholeHost(peer, { log: '/dev/full' }, ...options);
  await until('its mount', () =>
    readFileSync(`/proc/${host.run.pid}/mounts`, 'utf8').includes(host.mountPath),
  );
  return host;
}

/** The same without waiting for the mount. `log` is the file for its standard error, and `path` its PATH. */
export async function spawnWholeHost(
  peer: LocalPeer,
  where: { readonly log: string; readonly prepare?: string },
  ...options: readonly string[]
): Promise<WholeHost> {
  const { run, stopped, mountPath } = await spawnHost(peer, where, '--no-backups', ...options);
  onTestFinished(async () => {
    run.kill('SIGTERM');
    await stopped;
    peer.startNode();
    await peer.ready();
  });
  return { run, stopped, mountPath };
}

/** Kills the part that `holdfast run` has started with this command. Throws when there is none. */
export function killPart({ run }: WholeHost, command: 'node' | 'volume-driver'): void {
  const pid = childrenOf(Number(run.pid)).find((child) =>
    readFileSync(`/proc/${child}/cmdline`, 'utf8').includes(`\0${command}\0`),
  );
  if (pid === undefined) throw new Error(`no part '${command}' runs`);
  process.kill(pid, 'SIGKILL');
}

/** Sends SIGHUP to `holdfast run`, its parts and their children, as the end of its terminal does. */
export function hangUp({ run }: WholeHost): void {
  const parts = childrenOf(Number(run.pid));
  for (const pid of [...parts.flatMap(childrenOf), ...parts]) process.kill(pid, 'SIGHUP');
  run.kill('SIGHUP');
}
