import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed } from '@holdfast/api/status/subject';
import { type HoldfastError, holdingsText, isEmpty, isLeftVoting } from '@holdfast/protocol';
import { WRITE_BACK_FREE_BYTES } from '@holdfast/state-store';
import { leaderFirst } from './reachability.ts';
import { forkedHosts } from './recovery-reasons.ts';
import { relieve, slowPeer } from './slow-peers.ts';
import type { PeerStatus, StatusInput } from './status.ts';

type AbsentPeer = PeerStatus & { readonly state: 'down' | 'out' | 'draining' };

/** The others refuse the peer that answers. */
export function refusedHost(refusal: HoldfastError): StatusReason {
  if (refusal.code === 'OTHER_VERSION') {
    const message = `the other peers refuse this host: ${refusal.message}`;
    return { code: 'host.refused', message, fix: 'upgrade this host; its data is sound' };
  }
  if (refusal.detail['isByAuthority'] === true) {
    return {
      code: 'host.refused',
      message: `the cluster refuses this host, so all that is shown here is out of date: ${refusal.message}`,
      fix: "make the token on another host, with 'holdfast token create'; do not run 'holdfast cluster recover' here",
    };
  }
  if (refusal.detail['isByDate'] === true) {
    return {
      code: 'host.refused',
      message: `another peer refuses this host, so what is shown here may be out of date: ${refusal.message}`,
      command: 'holdfast doctor',
      fix: "check the clocks of all hosts, first that of the leader of shard 0; 'holdfast doctor' compares a host's clock with its certificate",
    };
  }
  return {
    code: 'host.refused',
    message: `the cluster refuses this host, so all that is shown here is out of date: ${refusal.message}`,
    fix: 'ask another host how the cluster is; if this one was removed and is to join again, stop Holdfast here, export what you miss (holdfast volume export --offline), empty its data directory (/var/lib/holdfast), delete /etc/holdfast, start it, and join',
  };
}

/** Peers that are not up. `isDataAbsent`: none of them may be given up. */
export function absentPeers(input: StatusInput, isDataAbsent: boolean): StatusReason[] {
  const { peers, shards } = input;
  const first = leaderFirst(input);
  const reasonOf = (peer: AbsentPeer): StatusReason => ({
    code: `peer.${peer.state}`,
    message: `peer ${peer.number} '${peer.name}' is ${peer.state}${leftText(peer)}`,
    subject: hostNamed(peer.name),
    ...(peer.state === 'draining' &&
    peer.left !== undefined &&
    isLeftVoting(peer.left, peers, shards)
      ? {
          fix: `add a peer, which takes its shards, or give it data again with 'holdfast node activate ${peer.name}'`,
          command: `holdfast node activate ${peer.name}`,
        }
      : remedyFor(peer, isDataAbsent, first)),
  });
  // Such a peer does not start, and the advice to replace it would lose its files.
  const forked = forkedHosts(input.conflicts);
  return peers
    .filter((peer): peer is AbsentPeer => peer.state !== 'up' && !forked.includes(peer.name))
    .map((peer) =>
      peer.isSlow && peer.state === 'down' && first === undefined ? slowPeer(peer) : reasonOf(peer),
    );
}

function leftText({ left }: PeerStatus): string {
  if (left === undefined) return '';
  return isEmpty(left) ? ', and empty' : `: ${holdingsText(left)} left`;
}

function remedyFor(
  peer: PeerStatus,
  isDataAbsent: boolean,
  first: string | undefined,
): Pick<StatusReason, 'fix' | 'command'> {
  const { name, state, isDrained, left } = peer;
  if (peer.diskFailure !== undefined) return { fix: 'as for disk.failed' };
  if (first !== undefined && state !== 'draining') return { fix: first };
  if (peer.isSlow && state === 'out') return { fix: `it runs: ${relieve(name)}` };
  const start = `start ${name}, or Holdfast there`;
  if (isDataAbsent && state !== 'draining') return { fix: start };
  // Without --force, both 'node rm' and 'node replace' are refused while the peer may have the only copy of something.
  const remove = `holdfast node rm ${name}`;
  if (isDrained === true && left !== undefined && isEmpty(left))
    return {
      fix: `stop it, or remove it with '${remove}'; 'holdfast node activate ${name}' gives it data again`,
      command: remove,
    };
  if (state === 'draining') return { fix: 'nothing: its data is being copied to others' };
  if (isDrained === true)
    return {
      fix: `${start}, and others get the rest; if it will not come back, '${remove}'`,
      command: remove,
    };
  const orWait = state === 'out' ? ', or wait if it has just joined and is starting' : '';
  const command = `holdfast node replace ${name}`;
  return { fix: `${start}${orWait}; if it will not come back, '${command}'`, command };
}

/** `moving`: how many partitions are. */
export function movingPartitions(moving: number): StatusReason[] {
  if (moving === 0) return [];
  return [
    {
      code: 'partitions.moving',
      message: `${moving} partitions are being copied to their new replicas`,
      fix: 'nothing: it ends by itself while their old and new peers are up and have space',
    },
  ];
}

/** A peer whose copies are not all there. */
export function missingCopies({ number, name, repair }: PeerStatus): StatusReason[] {
  if (repair === undefined || (repair.behindPartitions === 0 && repair.missingChunks === 0))
    return [];
  const { behindPartitions, missingChunks, isFull } = repair;
  return [
    {
      code: 'repair.behind',
      message: `peer ${number} '${name}' lacks copies: ${behindPartitions} partitions behind, ${missingChunks} chunks missing${isFull ? ', and no space for them' : ''}`,
      subject: hostNamed(name),
      ...(isFull
        ? moreSpace(name)
        : { fix: 'nothing: repair fetches them while the peers that hold them are up' }),
    },
  ];
}

function moreSpace(host: string): Pick<StatusReason, 'fix' | 'command'> {
  return {
    command: 'holdfast df',
    fix: `remove files, add peers, or give ${host} more space ('holdfast disk add', or --capacity)`,
  };
}

/** Space below both is worth a word: a share of what a peer has, and bytes. */
const FREE_SHARE_MIN = 0.05;
const FREE_BYTES_MIN = 5 * 2 ** 30;
/** The share for a disk so small that writes get slow before that. */
const SLOW_SHARE_MIN = 0.25;

/** A peer with little free space. */
export function lowSpace({ number, name, space }: PeerStatus): StatusReason[] {
  if (space === undefined) return [];
  const { freeBytes, totalBytes } = space;
  const hasSlowed = freeBytes < WRITE_BACK_FREE_BYTES && totalBytes > WRITE_BACK_FREE_BYTES;
  const share = hasSlowed ? SLOW_SHARE_MIN : FREE_SHARE_MIN;
  if (freeBytes >= FREE_BYTES_MIN || freeBytes >= totalBytes * share) return [];
  return [
    {
      code: 'space.low',
      message: `peer ${number} '${name}' has ${freeBytes} of ${totalBytes} bytes left for data`,
      subject: hostNamed(name),
      ...moreSpace(name),
    },
  ];
}

/** One reason for each background worker of a peer or a driver that keeps failing. */
export function failingWorkers({ peers, reportedWorkers = [] }: StatusInput): StatusReason[] {
  const ofPeers = peers.flatMap(({ name: host, failingWorkers: own = [] }) =>
    own.map((one) => ({ ...one, host })),
  );
  // A driver reports to several peers.
  const all = new Map(
    [...ofPeers, ...reportedWorkers].map((one) => [`${one.host}/${one.name}`, one]),
  );
  return Array.from(all.values(), ({ host, name, failures, failure }) => ({
    code: 'worker.failing',
    message: `the background worker '${name}' on ${host} has failed ${failures} times in a row: ${failure}`,
    subject: hostNamed(host),
    fix: `it is tried again by itself; if the error names no cause that you can remove, restart Holdfast on ${host}, and report it with the line 'worker.failing' of the log there`,
  }));
}
