/** Refuses a host that belongs to no cluster, with the reason. */

import { isMember } from '@holdfast/data-directory/names';
import { HoldfastError } from '@holdfast/protocol';
import { firstStartAdvice, installation } from '@holdfast/runtime/installation';

/** What a host is told that belongs to no cluster. */
function noClusterIn(dataDirectory: string): string {
  const naming =
    installation() === 'host' ? 'name that with --data' : 'install Holdfast with that one';
  return `no cluster in ${dataDirectory}; if this host has one in another directory, ${naming}; else begin one with 'holdfast init', or join one with 'holdfast join TOKEN --peer HOST:PORT' ('holdfast token create' on a member prints the token)${firstStartAdvice()}`;
}

/** Throws what a host that is no member is told: CONFLICT when it has lost its data, EACCES when that is locked, UNREACHABLE when it is new. */
export async function refuseNonMember(dataDirectory: string): Promise<never> {
  const { refuseLostMember } = await import('@holdfast/node');
  await refuseLostMember(dataDirectory);
  // Not NOT_FOUND: scripts take that for a volume or a snapshot that is not there.
  throw new HoldfastError('UNREACHABLE', noClusterIn(dataDirectory));
}

/** Resolves on a host that belongs to a cluster, and unlocks its data if need be. On any other, it throws like {@link refuseNonMember}. */
export async function requireMember(dataDirectory: string): Promise<void> {
  if (isMember(dataDirectory)) return;
  await (await import('@holdfast/encryption')).unlockDirectory(dataDirectory);
  if (!isMember(dataDirectory)) await refuseNonMember(dataDirectory);
}
