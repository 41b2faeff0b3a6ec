/** Certificates are renewed when a third of their life is left. */
import { createHash } from 'node:crypto';
import { HoldfastError } from '@holdfast/protocol';
import { type RenewAnswer, RPC, RpcClient, splitAddress } from '@holdfast/rpc';
import {
  describeCertificate,
  isDueForRenewal,
  issue,
  renewalRequest,
} from '@holdfast/rpc/certificates';
import type { Registry } from '@holdfast/shard/system/registry';
import type { TlsMaterial } from '@holdfast/wire';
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
  { authority, tls, number, clusterId, name, settings }: PeerIdentityFiles,
  { serial, now }: { readonly serial: string; readonly now: number },
): Promise<TlsMaterial> {
  const hosts = settings === undefined ? [name] : [name, settings.address];
  const subject = { clusterId, role: 'node', number, name, hosts } as const;
  const cert = await issue(authority, await renewalRequest(tls.key), subject, { serial, now });
  await replaceCertificate(dataDirectory, cert);
  return { ...tls, cert };
}

/**
 * Renews the certificate of a host that is a client, by way of any peer at `addresses` (host:port of
 * gRPC). Answers whether it was due. Throws NOT_FOUND without an identity, UNREACHABLE.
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
  if (!isDueForRenewal(tls.cert, now)) return false;
  const request = await renewalRequest(tls.key);
  let failure = new HoldfastError('UNREACHABLE', 'no peer to ask for a new certificate is known');
  for (const address of addresses) {
    splitAddress(address);
    const client = new RpcClient({ address, clusterId, tls });
    try {
      const { cert } = await client.call<RenewAnswer>(RPC.renew, { request });
      await replaceCertificate(dataDirectory, cert);
      return true;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.kind !== 'outage') throw error;
      failure = error;
    } finally {
      client.close();
    }
  }
  throw failure;
}
