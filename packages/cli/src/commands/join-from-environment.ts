import { setTimeout as sleep } from 'node:timers/promises';
import { refuseStranger } from '@holdfast/host/data-directory';
import { HoldfastError } from '@holdfast/protocol';
import { isMember } from '@holdfast/volume-jobs/this-host';
import type { Command } from 'commander';
import { joinHere } from './join.ts';

/** Milliseconds between two looks whether somebody has made the host a member. */
const MEMBER_LOOK_MS = 100;

/**
 * Makes a new host a member, as `run` does: with the token and peer of HOLDFAST_JOIN_TOKEN and HOLDFAST_JOIN_PEER, which the
 * compose file hands on. Never begins a cluster: its volumes would be empty.
 */
export async function joinFromEnvironment(
  dataDirectory: string,
  command: Command,
  options: { readonly wait?: boolean },
): Promise<void> {
  if (isMember(dataDirectory)) return;
  const token = process.env['HOLDFAST_JOIN_TOKEN'] ?? '';
  const { refuseLostMember } = await import('@holdfast/node');
  try {
    await (token === '' ? refuseStranger : refuseLostMember)(dataDirectory);
  } catch (error) {
    const isStranger =
      error instanceof HoldfastError && ['CONFLICT', 'UNREACHABLE'].includes(error.code);
    if (options.wait !== true || !isStranger) throw error;
    console.error(JSON.stringify({ event: 'membership.awaited', reason: error.message }));
    while (!isMember(dataDirectory)) await sleep(MEMBER_LOOK_MS);
    return;
  }
  await joinHere(command, token, { peer: process.env['HOLDFAST_JOIN_PEER'] ?? '' });
}
