import type { PeerNumber } from '@holdfast/protocol';
import type { TlsMaterial } from '@holdfast/wire';
import { createRequest, issue, type KeyPair, newSerial } from '../certificates.ts';

/** The cluster of all test certificates. */
export const CLUSTER_ID = '00112233445566778899aabbccddeeff';

/** A certificate of role node (or of a client) from an authority. */
export async function certificateFor(
  authority: KeyPair,
  peer: number,
  role: 'node' | 'client' = 'node',
  clusterId = CLUSTER_ID,
  name = `peer-${peer}`,
): Promise<TlsMaterial> {
  const { request, key } = await createRequest();
  const subject = { clusterId, role, name, number: peer as PeerNumber };
  const now = Date.now();
  const cert = await issue(authority, request, subject, { serial: newSerial(), now });
  return { ca: authority.cert, cert, key };
}
