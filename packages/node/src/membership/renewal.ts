/** Certificates are renewed when a third of their life is left. */
import { createHash } from 'node:crypto';
import { HoldfastError } from '@holdfast/protocol';
import { RPC, RpcClient, splitAddress } from '@holdfast/rpc';
import {
  describeCertificate,
  isDueForRenewal,
  issue,
  renewalRequest,
} from '@holdfast/rpc/certificates';
import type { Registry } from '@holdfast/shard/system/registry';
import { clientTask, issuerOf, type TlsMaterial } from '@holdfast/wire';
import { trustAlso, trustOnly } from './authority-files.ts';
import { type PeerIdentityFiles, readIdentity, replaceCertificate } from './identity.ts';

/** With fewer milliseconds left, a certificate counts as ended: a quorum may not come in time. */
const ENDING_MS = 86_400_000;

/** A peer's own renewal: it holds the authority, and tells the registry the new serial first. */
export async function renewPeer(
  dataDirectory: string,
  identity: PeerIdentityFiles,
  registry: Registry,
  now: number,
): Promise<TlsMaterial | undefined> {
  if (!isDueForRenewal(identity.tls.cert, now)) return undefined;
  const serial = serialAfter(describeCertificate(identity.tls.cert).identity.serial);
  await registry.execute({ op: 'note-certificate', peer: identity.number, serial });
  return reissue(dataDirectory, identity, { serial, now });
}

/** The same in each try. The registry keeps only the newest serials, and failed tries must not push out the one in use. */
function serialAfter(serial: string): string {
  return `4${createHash('sha256').update(serial).digest('hex').slice(0, 31)}`;
}

/**
 * For the start of a peer that was off until its certificate had ended: nobody would listen to it, so it cannot tell the
 * registry. The serial stays the same, and so a revoked certificate stays revoked. Other certificates are returned as they are.
 */
export async function extendIfEnded(
  dataDirectory: string,
  identity: PeerIdentityFiles,
  now: number,
): Promise<TlsMaterial> {
  const { notAfter, identity: holder } = describeCertificate(identity.tls.cert);
  if (notAfter.getTime() - now > ENDING_MS) return identity.tls;
  return reissue(dataDirectory, identity, { serial: holder.serial, now });
}

async function reissue(
  dataDirectory: string,
  identity: PeerIdentityFiles,
  terms: { readonly serial: string; readonly now: number },
): Promise<TlsMaterial> {
  const cert = await ownCertificate(identity, terms);
  await replaceCertificate(dataDirectory, cert);
  return { ...identity.tls, cert };
}

/** A certificate that a peer signs for its own key. */
export async function ownCertificate(
  { authority, tls, number, clusterId, name, settings }: PeerIdentityFiles,
  terms: { readonly serial: string; readonly now: number },
): Promise<string> {
  const hosts = settings === undefined ? [name] : [name, settings.address];
  const subject = { clusterId, role: 'node', number, name, hosts } as const;
  return issue(authority, await renewalRequest(tls.key), subject, terms);
}

/**
 * Renews the certificate of a host that is a client, by way of any peer at `addresses` (host:port of
 * gRPC), and follows a replacement of the authority. Answers whether it got a new one. Throws NOT_FOUND without an identity, UNREACHABLE.
 */
export async function renewClient(
  dataDirectory: string,
  addresses: readonly string[],
  now: number,
): Promise<boolean> {
  const identity = await readIdentity(dataDirectory);
  if (identity === undefined)
    throw new HoldfastError('NOT_FOUND', `no cluster in ${dataDirectory}`);
  const { tls, clusterId } = identity;
  let failure = new HoldfastError('UNREACHABLE', 'no peer to ask for a new certificate is known');
  for (const address of addresses) {
    splitAddress(address);
    const client = new RpcClient({ address, clusterId, tls });
    try {
      return await renewThrough(client, { dataDirectory, tls }, now);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.kind !== 'outage') throw error;
      failure = error;
    } finally {
      client.close();
    }
  }
  throw failure;
}

async function renewThrough(
  peer: RpcClient,
  { dataDirectory, tls }: { readonly dataDirectory: string; readonly tls: TlsMaterial },
  now: number,
): Promise<boolean> {
  const authority = (await peer.call(RPC.map, { sinceEpoch: 0 })).map?.authority;
  const task = authority && clientTask(tls, authority);
  if (authority && task === 'distrust') await trustOnly(dataDirectory, authority.cert);
  if (task !== 'certificate' && !isDueForRenewal(tls.cert, now)) return false;
  const request = await renewalRequest(tls.key);
  const { cert } = await peer.call(RPC.renew, { request });
  if (authority && issuerOf(authority.cert, cert) !== undefined)
    await trustAlso(dataDirectory, tls.ca, authority.cert);
  else if (task === 'certificate' || issuerOf(tls.ca, cert) === undefined)
    throw new HoldfastError('UNREACHABLE', `${peer.address} signs with another authority just now`);
  await replaceCertificate(dataDirectory, cert);
  return true;
}
