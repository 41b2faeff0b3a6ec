/** Operations of the registry on the members' keys, and for replacing the certificate authority. */
import {
  AUTHORITY_STEPS,
  type ClusterAuthority,
  type ClusterMap,
  isAtStep,
  isReplacing,
  shardLackingMajority,
} from '@holdfast/protocol';
import type { ChangeOf, RegistryChange, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { changed, refuse, unchanged } from './results.ts';

/** No secret has this SHA-256, as far as anybody knows. */
const NO_SECRET = '0'.repeat(64);

/** Whoever has the old authority's key could use these to become a member, and so get the new key. */
const ADMISSIONS: ReadonlySet<RegistryChange['op']> = new Set([
  'create-token',
  'register-peer',
  'register-client',
  'note-peer-key',
  'note-client-key',
]);

/** The refusal of a change that lets somebody in, while the authority is being replaced. */
export function refuseWhileReplacing(
  records: RegistryRecords,
  { op }: RegistryChange,
): RegistryResult | undefined {
  if (!ADMISSIONS.has(op) || !isReplacing(records.cluster?.authority)) return undefined;
  return refuse(
    'CONFLICT',
    "no host joins and no token is made while the certificate authority is being replaced; 'holdfast cluster replace-authority' waits for its end",
  );
}

/** See AuthorityChange. Undefined for any other change. `time` is the command's, ISO 8601. */
export function changeAuthority(
  records: RegistryRecords,
  change: RegistryChange,
  time: string,
): RegistryResult | undefined {
  switch (change.op) {
    case 'note-peer-key': {
      const peer = records.peers.get(change.peer);
      return noteKey(peer, change.key, (noted) => records.putPeer(noted));
    }
    case 'note-client-key': {
      const client = records.clients.get(change.name);
      return noteKey(client, change.key, (noted) => records.putClient(noted));
    }
    case 'begin-authority':
      return begin(records, change, time);
    case 'note-peer-authority':
      return notePeer(records, change);
    case 'note-client-authority':
      return noteClient(records, change);
    case 'advance-authority':
      return advance(records, change);
    default:
      return undefined;
  }
}

function noteKey<Member extends { readonly key?: string }>(
  member: Member | undefined,
  key: string,
  put: (member: Member) => void,
): RegistryResult {
  if (member === undefined) return refuse('NOT_FOUND', 'the host is no member of the cluster');
  if (member.key === key) return unchanged();
  if (member.key !== undefined)
    return refuse(
      'CONFLICT',
      'the cluster has another key on record for this host: remove the host, and let it join again',
    );
  put({ ...member, key });
  return changed();
}

function begin(
  records: RegistryRecords,
  { number, cert, waitMs, peers, clients }: ChangeOf<'begin-authority'>,
  time: string,
): RegistryResult {
  const { authority } = records.present;
  if (isReplacing(authority) || number <= (authority?.number ?? 1))
    return refuse('CONFLICT', 'another replacement of the authority has begun meanwhile');
  const isAsKnown =
    peers.length === records.peers.size &&
    records.peers.values().every(({ record, key }) => {
      const named = peers.find((peer) => peer.number === record.number);
      return named !== undefined && (named.key === undefined || named.key === key);
    });
  if (!isAsKnown) return refuse('CONFLICT', 'a peer has joined or left meanwhile; try again');
  // Not revoked: that would cut off the clients of a restricted token. The digest goes too, since clocks differ.
  for (const token of records.tokens.values()) {
    const hasExpired = token.expiresAt !== '' && token.expiresAt < time;
    const expiresAt = hasExpired ? token.expiresAt : time;
    records.putToken({ ...token, secretDigest: NO_SECRET, expiresAt });
  }
  return put(records, { number, cert, step: 'keys', waitMs, peers, clients });
}

function notePeer(
  records: RegistryRecords,
  { number, peer, step }: ChangeOf<'note-peer-authority'>,
): RegistryResult {
  const { authority } = records.present;
  const known = authority?.peers.find((one) => one.number === peer);
  if (authority?.number !== number || known === undefined || isAtStep(known.reached, step))
    return unchanged();
  const peers = authority.peers.map((one) => (one === known ? { ...one, reached: step } : one));
  return put(records, { ...authority, peers });
}

function noteClient(
  records: RegistryRecords,
  { number, name }: ChangeOf<'note-client-authority'>,
): RegistryResult {
  const client = records.clients.get(name);
  if (client === undefined || (client.authority ?? 1) >= number) return unchanged();
  records.putClient({ ...client, authority: number });
  return changed();
}

function advance(
  records: RegistryRecords,
  { number, from }: ChangeOf<'advance-authority'>,
): RegistryResult {
  const { authority } = records.present;
  const step = AUTHORITY_STEPS[AUTHORITY_STEPS.indexOf(from) + 1];
  if (authority?.number !== number || authority.step !== from || step === undefined)
    return unchanged();
  const through = authority.peers.flatMap((peer) =>
    isAtStep(peer.reached, from) ? [peer.number] : [],
  );
  const shard = shardLackingMajority(records.map as ClusterMap, through);
  if (shard !== undefined)
    return refuse('CONFLICT', `most members of shard ${shard} have not completed this step`);
  return put(records, { ...authority, step, ...(step === 'done' && { clients: [] }) });
}

function put(records: RegistryRecords, authority: ClusterAuthority): RegistryResult {
  records.setCluster({ authority });
  records.advanceEpoch();
  return changed();
}
