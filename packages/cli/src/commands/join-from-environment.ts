import { setTimeout as sleep } from 'node:timers/promises';
import { isMember } from '@holdfast/data-directory/names';
import { refuseNonMember } from '@holdfast/host/data-directory';
import { HoldfastError } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import type { Command } from 'commander';
import { joinHere } from './join.ts';

/** Milliseconds between two looks whether somebody has made the host a member. */
const MEMBER_LOOK_MS = 100;

/**
 * Makes a new host a member, as `run` does: with the token and peer of HOLDFAST_JOIN_TOKEN and HOLDFAST_JOIN_PEER, which the
 * compose file hands on. Never begins a cluster: its volumes would be empty. With `wait`, a host that has no token, or one
 * that the cluster refuses, waits until somebody runs `init` or `join` on it.
 */
export async function joinFromEnvironment(
  dataDirectory: string,
  command: Command,
  { wait, log }: { readonly wait?: boolean; readonly log: Log },
): Promise<void> {
  if (isMember(dataDirectory)) return;
  const token = process.env['HOLDFAST_JOIN_TOKEN'] ?? '';
  const { addressWarning, refuseLostMember } = await import('@holdfast/node');
  const awaitMembership = async (reason: string): Promise<void> => {
    log.warn({ event: 'membership.awaited', reason });
    while (!isMember(dataDirectory)) await sleep(MEMBER_LOOK_MS);
  };
  try {
    await (token === '' ? refuseNonMember : refuseLostMember)(dataDirectory);
  } catch (error) {
    const isNonMember =
      error instanceof HoldfastError && ['CONFLICT', 'UNREACHABLE'].includes(error.code);
    if (wait !== true || !isNonMember) throw error;
    return awaitMembership(error.message);
  }
  const peer = process.env['HOLDFAST_JOIN_PEER'] ?? '';
  try {
    const { clusterId, name } = await joinHere(command, token, { peer });
    log.info({ event: 'host.joined', clusterId, name });
  } catch (error) {
    // Another try would fail alike, and 'holdfast join' cannot run in a container that keeps restarting.
    if (wait !== true || !(error instanceof HoldfastError && error.code === 'BAD_TOKEN'))
      throw error;
    return awaitMembership(
      `HOLDFAST_JOIN_TOKEN is refused: ${error.message}; then run 'holdfast join TOKEN --peer ${peer}' on this host`,
    );
  }
  const message = await addressWarning(dataDirectory);
  if (message !== undefined) log.warn({ event: 'address.not-own', message });
}
