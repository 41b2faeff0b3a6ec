/** Tells peers that are overloaded or paused from those that are dead: a kernel takes connections however busy the process is. */

import type { StatusReason } from '@holdfast/api/status/reason';
import { hostNamed } from '@holdfast/api/status/subject';
import type { PeerRecord } from '@holdfast/protocol';

/** The advice for hosts that run and do not answer in time. */
export function relieve(names: string): string {
  return `check the load, memory, disks and network of ${names}, and that Holdfast is not paused there`;
}

/** What the status says of such a peer, in place of the advice to start or replace it. */
export function slowPeer({ number, name }: Pick<PeerRecord, 'number' | 'name'>): StatusReason {
  return {
    code: 'peer.slow',
    message: `peer ${number} '${name}' runs, but does not answer in time`,
    subject: hostNamed(name),
    fix: `${relieve(name)}; stop no other peer until it answers`,
  };
}
