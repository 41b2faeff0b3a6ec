/** Decides which certificates count. While the authority is replaced, ca.pem has two. */
import { type KeyObject, X509Certificate } from 'node:crypto';
import { type ClusterAuthority, isAtStep } from '@holdfast/protocol';
import { identityIn, type TlsMaterial } from './identity.ts';

/** The blocks of a PEM text (RFC 7468), each with a line break at its end. */
export function pemBlocks(text: string): string[] {
  const blocks = text.match(/-----BEGIN [A-Z ]+-----[^-]+-----END [A-Z ]+-----/g) ?? [];
  return blocks.map((block) => `${block}\n`);
}

/** The authority among `ca` that has signed a certificate, as PEM; undefined if none has. */
export function issuerOf(ca: string, certificate: X509Certificate | string): string | undefined {
  const own = typeof certificate === 'string' ? new X509Certificate(certificate) : certificate;
  return pemBlocks(ca).find((pem) => own.verify(new X509Certificate(pem).publicKey));
}

/** What a host without a peer has to do now to follow a replacement: get a new certificate, or stop trusting the old authority. */
export function clientTask(
  { ca, cert }: TlsMaterial,
  authority: ClusterAuthority,
): 'certificate' | 'distrust' | undefined {
  if (ca === authority.cert || !isAtStep(authority.step, 'clients')) return undefined;
  if (issuerOf(authority.cert, cert) === undefined) return 'certificate';
  return isAtStep(authority.step, 'closing') ? 'distrust' : undefined;
}

/** A public key as the registry keeps it: SubjectPublicKeyInfo (RFC 5280, 4.1.2.7) in base64. */
export function keyText(key: KeyObject): string {
  return key.export({ type: 'spki', format: 'der' }).toString('base64');
}

/**
 * Whether a certificate counts now. TLS has checked it once, but perhaps against an authority that has been dropped since.
 *
 * Whoever has stolen the old authority's key can make any certificate. So during a replacement, one of the old authority counts
 * only for a peer that shows its key on record, and for a client, which can change neither members nor tokens.
 */
export function isTrusted(
  { ca, successor }: Pick<TlsMaterial, 'ca' | 'successor'>,
  certificate: X509Certificate,
): boolean {
  if (issuerOf(ca, certificate) === undefined) return false;
  if (successor === undefined || issuerOf(successor.cert, certificate) !== undefined) return true;
  try {
    const { role, number } = identityIn(certificate.toString());
    const key = keyText(certificate.publicKey);
    return (
      role === 'client' ||
      successor.peers.some((peer) => peer.number === number && peer.key === key)
    );
  } catch {
    return false; // it names nobody
  }
}
