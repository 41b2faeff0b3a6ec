/** Finds and names peers that cannot be reached at their address. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed } from '@holdfast/api/status/subject';
import { type PeerNumber, type PeerRecord, SYSTEM_SHARD } from '@holdfast/protocol';
import type { PeerCall } from '@holdfast/repair';
import { withDeadline } from '@holdfast/runtime';
import type { ShardStatus } from './peer-answer.ts';
import { slowPeer } from './slow-peers.ts';

/** Milliseconds for the status of another peer, which itself waits a second for this one. */
const VIEW_MS_MAX = 3_000;
/** Peers asked: one may be dead. */
const ASKED_MAX = 2;

/** What {@link whoMisses} works with. */
export interface OwnAddressParts {
  readonly self: PeerNumber;
  readonly peers: readonly PeerRecord[];
  /** Whether this peer's address is on an interface of its host. */
  readonly isOwn: Promise<boolean>;
  readonly call: PeerCall;
}

/** Of another peer's status. A peer that has answered it has an epoch. */
interface View {
  readonly nodes: readonly (PeerRecord & { readonly epoch?: number })[];
}

/**
 * The name of a peer that gets no answer from this one. A peer with a mistyped address reaches all others, so only
 * they can tell it from one behind NAT. Asks nobody when the address is the host's own. Never throws.
 */
export function whoMisses({
  self,
  peers,
  isOwn,
  call,
}: OwnAddressParts): Promise<string | undefined> {
  // Also those that are down: if this peer leads, their heartbeats do not reach it.
  const others = peers
    .filter(({ number }) => number !== self)
    .toSorted((a, b) => Number(a.state !== 'up') - Number(b.state !== 'up'))
    .slice(0, ASKED_MAX);
  const ask = async ({ number, name }: PeerRecord): Promise<string | undefined> => {
    const { header } = await call<View>(number, 'registry.status', {}, { deadlineMs: VIEW_MS_MAX });
    const seen = header.nodes.find((node) => node.number === self);
    return seen?.state === 'up' && seen.epoch === undefined ? name : undefined;
  };
  return withDeadline('the status of another peer', VIEW_MS_MAX, async () =>
    (await isOwn) ? undefined : Promise.any(others.map(ask)),
  ).catch(() => undefined);
}

/** Who is known not to reach whom. */
export interface Silences {
  readonly self: PeerNumber;
  readonly peers: readonly (PeerRecord & { readonly isSlow?: true })[];
  readonly shards: readonly ShardStatus[];
  /** Peers that did not tell how they are. */
  readonly silent?: readonly PeerNumber[];
  /** See {@link whoMisses}. */
  readonly missedBy?: string | undefined;
}

function unreached({ self, peers, silent, missedBy }: Silences): Silences['peers'] {
  return peers.filter(
    ({ number, state }) =>
      state === 'up' && (number === self ? missedBy !== undefined : silent?.includes(number)),
  );
}

/** Whether no leader can mark silent peers as down: the system shard has none, or most of its members are silent. */
export function lacksQuorum({ shards, silent = [] }: Pick<Silences, 'shards' | 'silent'>): boolean {
  const system = shards.find(({ shard }) => shard === SYSTEM_SHARD);
  if (system === undefined) return false;
  const answering = system.members.filter((member) => !silent.includes(member));
  return system.leader === 0 || 2 * answering.length <= system.members.length;
}

/** Such a peer may have stopped a moment ago, lack anything, or have told a wrong address. */
export function silentPeers(input: Silences): StatusReason[] {
  const { self, peers, missedBy } = input;
  const here = peers.find(({ number }) => number === self)?.name ?? 'this host';
  return unreached(input).map((peer) => {
    if (peer.isSlow) return slowPeer(peer);
    const { number, name, grpcAddress } = peer;
    const silence = `${number === self ? missedBy : here} gets no answer from it at ${grpcAddress}`;
    const readdress = `if that address is wrong, start Holdfast on ${name} once with HOLDFAST_ADDRESS set to the right one`;
    if (number !== self && lacksQuorum(input))
      return {
        code: 'peer.silent',
        message: `peer ${number} '${name}' is unreachable: ${silence}`,
        subject: hostNamed(name),
        fix: `start ${name}, or Holdfast there, or check the network between the two; ${readdress}`,
      };
    return {
      code: 'peer.silent',
      message: `peer ${number} '${name}' is listed as up, but ${silence}`,
      subject: hostNamed(name),
      fix: `${readdress}; else ask again before you stop another peer: it may be starting, or behind a firewall`,
    };
  });
}

/** What to do about peers that are down, while the one that waits for their heartbeats cannot be reached. */
export function leaderFirst(input: Silences): string | undefined {
  const leader = input.shards.find(({ shard }) => shard === SYSTEM_SHARD)?.leader;
  const name = unreached(input).find(({ number, isSlow }) => number === leader && !isSlow)?.name;
  return name && `check ${name} first: it leads, and lists all peers as down that cannot reach it`;
}
