/** The replacement of the cluster's certificate authority, as the map tells it. Since feature level 3. */
import type { PeerNumber } from '../ids.ts';

/**
 * What hosts do, in this order. Each step needs the one before it on all peers, so that no two of them refuse each other.
 * - keys: peers take the new key, and trust both authorities
 * - clients: clients trust both, and get new certificates
 * - certificates: peers show new certificates
 * - closing: all stop trusting the old authority
 */
export const AUTHORITY_STEPS = ['keys', 'clients', 'certificates', 'closing', 'done'] as const;

/** See {@link AUTHORITY_STEPS}. */
export type AuthorityStep = (typeof AUTHORITY_STEPS)[number];

/** A peer that was a member when a replacement began. */
export interface AuthorityPeer {
  readonly number: PeerNumber;
  /** Its public key on record: SubjectPublicKeyInfo in base64. Absent, like `sealedKey`, if it was left out. */
  readonly key?: string;
  /** The authority's key, encrypted for `key`. */
  readonly sealedKey?: string;
  /** The last step that it has completed. */
  readonly reached?: AuthorityStep;
}

/** The newest authority, and how far the hosts have come in changing to it. */
export interface ClusterAuthority {
  /** The authority of `holdfast init` is 1. */
  readonly number: number;
  /** PEM. */
  readonly cert: string;
  readonly step: AuthorityStep;
  /** Milliseconds that each step waits for a host. */
  readonly waitMs: number;
  readonly peers: readonly AuthorityPeer[];
  /** The names of the clients that get a new certificate. Empty once it is done. */
  readonly clients: readonly string[];
}

/** What these questions need of a ClusterMap. */
interface Members {
  readonly authority?: ClusterAuthority;
  readonly peers: readonly { readonly number: PeerNumber }[];
  readonly shards: readonly { readonly shard: number; readonly members: readonly PeerNumber[] }[];
}

/** What to do if an error of TLS, or its cause, says that the other side has an unknown authority; '' for any other. */
export function authorityAdvice(error: unknown): string {
  const { code, cause } = Object(error) as { code?: unknown; cause?: unknown };
  if (code !== 'SELF_SIGNED_CERT_IN_CHAIN')
    return cause === undefined ? '' : authorityAdvice(cause);
  return "; the peer has another certificate authority: if the cluster's was replaced, run 'holdfast join TOKEN --peer HOST' here with a new token";
}

/** Whether `step` is `wanted` or a later one. Undefined comes before all. */
export function isAtStep(step: AuthorityStep | undefined, wanted: AuthorityStep): boolean {
  return step !== undefined && AUTHORITY_STEPS.indexOf(step) >= AUTHORITY_STEPS.indexOf(wanted);
}

/** Whether a replacement is under way. */
export function isReplacing(authority: ClusterAuthority | undefined): boolean {
  return authority !== undefined && authority.step !== 'done';
}

/** The members that the present step waits for. One that has missed an earlier step is not waited for again. */
export function awaitedPeers({ authority, peers }: Members): PeerNumber[] {
  if (authority === undefined || authority.step === 'done') return [];
  const before = AUTHORITY_STEPS[AUTHORITY_STEPS.indexOf(authority.step) - 1];
  return authority.peers
    .filter(({ sealedKey, reached }) => sealedKey !== undefined && reached === before)
    .map(({ number }) => number)
    .filter((number) => peers.some((peer) => peer.number === number));
}

/** The members that have not confirmed the end of the old authority, once the replacement is over. */
export function peersLeftOut({ authority, peers }: Members): PeerNumber[] {
  if (authority?.step !== 'done') return [];
  return authority.peers
    .filter(({ reached }) => !isAtStep(reached, 'closing'))
    .map(({ number }) => number)
    .filter((number) => peers.some((peer) => peer.number === number));
}

/** A shard in which these peers are no majority; undefined if they are one in all. */
export function shardLackingMajority(
  { shards }: Members,
  peers: readonly PeerNumber[],
): number | undefined {
  return shards.find(
    ({ members }) =>
      2 * members.filter((member) => peers.includes(member)).length <= members.length,
  )?.shard;
}
