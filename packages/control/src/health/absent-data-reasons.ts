/** What the status says of data that cannot be read, because no running peer has it. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { volumesText } from '@holdfast/api/status/reason';
import { isDiskOut, type PeerRecord } from '@holdfast/protocol';
import { type AbsentData, absentText } from '@holdfast/repair';
import type { KnownVolume } from './concerned-volumes.ts';
import type { PeerCondition } from './peer-answer.ts';

type Peer = PeerRecord &
  Partial<PeerCondition> & { readonly isSlow?: true; readonly isForked?: boolean };

/** One reason for all that a search has found absent, or none. */
export function unreadableData(
  data: readonly AbsentData[],
  peers: readonly Peer[],
): StatusReason[] {
  if (data.length === 0) return [];
  const volumes = data.flatMap(({ name, state, clones = [] }) =>
    state === 'trashed' ? clones : [name, ...clones],
  );
  const away = peers.filter(
    ({ state, isWitness }) => (state === 'down' || state === 'out') && isWitness !== true,
  );
  if (away.length > 0) {
    const message = `no running peer has ${absentText(data)}: reads of that fail`;
    // After a fork nothing is lost yet, and going back would give up this side's writes too.
    const ways = away.some(({ isForked }) => isForked) ? [] : goBack(data);
    const fix = [bringBack(away), ...ways.map((way) => `if that is lost for good, ${way}`)];
    return [{ code: 'data.absent', message, fix: fix.join('; '), volumes }];
  }
  const out = peers.flatMap(({ name, disks = [] }) =>
    disks
      .slice(1)
      .filter(isDiskOut)
      .map(({ path }) => `${path} on ${name}`),
  );
  if (out.length > 0) {
    const message = `no disk in use has ${absentText(data)}: reads of that may fail`;
    const fix = `bring back ${out.join(', ')}, which may have the only copy`;
    return [{ code: 'data.absent', message, fix, volumes }];
  }
  const message = `no peer has a good copy of ${absentText(data)}: reads of the damaged ranges fail`;
  const trashed = data.find(({ state }) => state === 'trashed')?.name;
  const check = "'holdfast fsck' names the files, and the snapshots and backups that have them";
  const empty = `if you no longer need '${trashed}', delete it for good with 'holdfast trash empty ${trashed}'`;
  const remove = "remove damaged snapshots with 'holdfast snapshot rm'";
  const fixes = [
    ...goBack(data),
    ...(volumes.length > 0 ? [check] : []),
    ...(data.some((one) => one.isOnlyInSnapshots) ? [remove] : []),
    ...(trashed ? [empty] : []),
  ];
  return [{ code: 'data.lost', message, fix: fixes.join('; '), volumes }];
}

/** The way to the last state that had two copies, if a host has written alone. */
function goBack(data: readonly AbsentData[]): string[] {
  const [first, ...others] = new Set(data.flatMap(({ wayBack = [] }) => wayBack));
  if (first === undefined) return [];
  const likewise = others.length === 0 ? '' : `, and likewise to ${others.join(', ')}`;
  return [
    `go back to the last state that had two copies with 'holdfast snapshot rollback ${first}'${likewise}, or take files from it with 'holdfast snapshot cp'`,
  ];
}

/** For the time until a search has ended: the volumes whose writes wait for no more copies than peers are down. */
export function uncheckedData(
  known: readonly KnownVolume[],
  peers: readonly Peer[],
): StatusReason[] {
  const down = peers.filter(({ state, isWitness }) => state === 'down' && isWitness !== true);
  const volumes = known.flatMap(({ name, policy }) =>
    Math.min(policy.minReplicas, (policy.erasure || policy.replicas) + 1) <= down.length
      ? name
      : [],
  );
  if (volumes.length === 0) return [];
  const message = `reads of ${volumesText(volumes)} may fail: the running peers are still being asked whether they have all data`;
  return [{ code: 'data.absent', message, fix: bringBack(down), volumes }];
}

/** A peer that a fork has left behind does not start, and one that is slow runs already. */
function bringBack(away: readonly Peer[]): string {
  const stepOf = ({ isForked, isSlow }: Peer) =>
    isForked ? 'forked' : isSlow ? 'slow' : 'stopped';
  const steps = Array.from(Map.groupBy(away, stepOf), ([step, peers]) => {
    const names = peers.map(({ name }) => name).join(', ');
    return {
      forked: `as for history.forked, export the files on ${names}`,
      slow: `wait for or relieve ${names}`,
      stopped: `start ${names}`,
    }[step];
  });
  return `${steps.join(', and ')}, which may have the only copy; removing or replacing a peer does not bring it back`;
}
