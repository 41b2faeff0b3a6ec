/** Reads from a certificate who is at the other end. */
import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import {
  type ClusterAuthority,
  HoldfastError,
  type PeerNumber,
  VolumeRights,
} from '@holdfast/protocol';

export type PeerRole = 'node' | 'client' | 'admin';

/** Who is at the other end, by its certificate. */
export interface PeerIdentity {
  readonly clusterId: string;
  readonly role: PeerRole;
  /** Of a peer. */
  readonly number?: PeerNumber;
  readonly name: string;
  /** The certificate's serial number, lower-case hexadecimal. */
  readonly serial: string;
  /** Of a restricted client. Others may use all volumes. */
  readonly rights?: VolumeRights;
}

/** PEM texts. */
export interface TlsMaterial {
  /** One authority, or two while it is replaced. */
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  /** On a peer, the authority that takes the place of the others: see isTrusted. */
  readonly successor?: Pick<ClusterAuthority, 'cert' | 'peers'>;
}

/** Only the first name counts: the holder has chosen the others. */
const URI = /^URI:holdfast:\/\/([^/,\s]+)\/(node|client|admin)\/([^/,\s]+)(?:\/([^,\s]*))?/;

/**
 * Reads the identity of a verified peer certificate: the URI holdfast://CLUSTER/ROLE/NAME, the first of its
 * subject alternative names (RFC 5280, 4.2.1.6). That of a restricted client goes on with /GRANT+GRANT….
 * Throws FORBIDDEN without one, WRONG_CLUSTER.
 */
export function peerIdentity(socket: TLSSocket, clusterId: string): PeerIdentity {
  const { subjectaltname, serialNumber } = socket.getPeerCertificate();
  const peer = identityOf(subjectaltname, serialNumber);
  if (peer.clusterId === clusterId) return peer;
  throw new HoldfastError(
    'WRONG_CLUSTER',
    `the peer belongs to cluster ${peer.clusterId}, this one is ${clusterId}`,
  );
}

/** What a certificate (PEM) says, unverified: see {@link peerIdentity}. */
export function identityIn(certificate: string): PeerIdentity {
  const { subjectAltName, serialNumber } = new X509Certificate(certificate);
  return identityOf(subjectAltName, serialNumber);
}

function identityOf(alternativeNames: string | undefined, serial: string): PeerIdentity {
  const match = URI.exec(alternativeNames ?? '');
  if (match === null) throw new HoldfastError('FORBIDDEN', 'the peer has no Holdfast certificate');
  const [, clusterId = '', role = '', name = '', grants] = match;
  return {
    clusterId,
    role: role as PeerRole,
    name: decodeURIComponent(name),
    serial: serial.toLowerCase(),
    ...(role === 'node' ? { number: Number(name) as PeerNumber } : {}),
    ...(grants !== undefined && { rights: new VolumeRights(grants.split('+')) }),
  };
}
