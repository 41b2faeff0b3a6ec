/** Compares what peers remember of how far each of them had come. No I/O. See docs/decisions/0027-duplicate-identities.md. */
import type { PeerNumber } from '@holdfast/protocol';
import { z } from 'zod';

const PEER_KEY = z.string().regex(/^[1-9]\d{0,8}$/);

const GENERATION = z.strictObject({
  /** How often the peer has caught up after going back. */
  era: z.int().min(0),
  /**
   * By peer: when it last met that one, in milliseconds since the epoch by its own clock, but always growing.
   * Under its own number: when it last changed a volume as the only peer.
   */
  met: z.record(PEER_KEY, z.int().min(0)),
});

/**
 * How far a peer has come. A part of it grows only after the peer that it is named for has answered. So a peer that went back
 * cannot make up for that by running long enough without those that know.
 */
export type Generation = z.infer<typeof GENERATION>;

/** See {@link Generations}. */
export const GENERATIONS = z.record(PEER_KEY, GENERATION);

/** By peer: the latest generation that one peer has heard of, its own among them. */
export type Generations = Readonly<z.infer<typeof GENERATIONS>>;

/** That of a peer which has met nobody, if none is known. */
export function generationOf(all: Generations, peer: PeerNumber): Generation {
  return all[peer] ?? { era: 0, met: {} };
}

/** How `a` lies to `b`. All generations of one unbroken history are in order, so `apart` proves that there are two. */
function compareGenerations(a: Generation, b: Generation): 'same' | 'earlier' | 'later' | 'apart' {
  if (a.era !== b.era) return a.era < b.era ? 'earlier' : 'later';
  const exceeds = (one: Generation, other: Generation): boolean =>
    Object.entries(one.met).some(([peer, at]) => at > (other.met[peer] ?? 0));
  if (exceeds(a, b)) return exceeds(b, a) ? 'apart' : 'later';
  return exceeds(b, a) ? 'earlier' : 'same';
}

/** Whether all that `one` has beyond `other` is what its peer did as the only one. */
function hasGoneOnAlone(peer: PeerNumber, one: Generation, other: Generation): boolean {
  const { [peer]: _alone, ...met } = one.met;
  return compareGenerations({ ...one, met }, other) === 'earlier';
}

/** The latest meeting of a generation; 0 without any. */
export function lastMet({ met }: Generation): number {
  return Math.max(0, ...Object.values(met));
}

/** What a peer concludes from another one's generations. */
export type GenerationVerdict =
  | { readonly kind: 'fits' }
  /** This peer had come further than it knows. That is certain: it stores a generation before it tells it. */
  | { readonly kind: 'went-back' }
  /** The sender went back, or its message is late. Only the sender can tell which. */
  | { readonly kind: 'sender-behind' }
  /**
   * `peer` went back, and then formed a majority with peers that could not know, or by itself. `isLeft`: we have to stop.
   * That is who has what `peer` has lost, but one peer by itself stops no cluster.
   */
  | { readonly kind: 'fork'; readonly peer: PeerNumber; readonly isLeft: boolean };

/** Both sides of a fork come to opposite values of `isLeft`. */
export function judgeGenerations(
  { self, sender }: { readonly self: PeerNumber; readonly sender: PeerNumber },
  ours: Generations,
  theirs: Generations,
): GenerationVerdict {
  const both = (peer: PeerNumber) =>
    [generationOf(ours, peer), generationOf(theirs, peer)] as const;
  const order = (peer: PeerNumber) => compareGenerations(...both(peer));
  const peer = peersOf(ours).find((one) => order(one) === 'apart');
  if (peer !== undefined) {
    const [here, there] = both(peer);
    if (hasGoneOnAlone(peer, here, there)) return { kind: 'fork', peer, isLeft: true };
    if (hasGoneOnAlone(peer, there, here)) return { kind: 'fork', peer, isLeft: false };
    const isLeft = peer === sender || (peer !== self && lastMet(here) < lastMet(there));
    return { kind: 'fork', peer, isLeft };
  }
  if (order(self) === 'earlier') return { kind: 'went-back' };
  return { kind: order(sender) === 'later' ? 'sender-behind' : 'fits' };
}

/** Those of `theirs` that are later than ours. */
export function laterGenerations(
  ours: Generations,
  theirs: Generations,
): [PeerNumber, Generation][] {
  return peersOf(theirs)
    .map((peer): [PeerNumber, Generation] => [peer, generationOf(theirs, peer)])
    .filter(([peer, told]) => compareGenerations(told, generationOf(ours, peer)) === 'later');
}

function peersOf(all: Generations): PeerNumber[] {
  return Object.keys(all).map((key) => Number(key) as PeerNumber);
}
