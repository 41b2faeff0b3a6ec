/** Joins a mirror's other cluster, and renews the certificate there, as any client does. */
import type { MirrorInvitation } from '@holdfast/protocol';

/** Milliseconds for a join. A worker tries again, and must not be held up when it is to promote. */
const JOIN_MS = 5_000;

/** What `MirrorPartner` of volume-jobs is given. It loads gRPC only when it is used. */
export const MEMBERSHIP = {
  async join(dataDirectory: string, { token, addresses }: MirrorInvitation): Promise<void> {
    const [{ joinCluster }, { parseToken }] = await Promise.all([
      import('./join.ts'),
      import('@holdfast/control/access/tokens'),
    ]);
    // A second join with the same token takes the place of the first.
    const name = `mirror-${parseToken(token).id}`;
    const waitMs = JOIN_MS * addresses.length;
    await joinCluster({ dataDirectory, token, peer: addresses, role: 'client', name, waitMs });
  },
  async renew(directory: string, addresses: readonly string[]): Promise<void> {
    const { renewClient } = await import('./renewal.ts');
    await renewClient(directory, addresses, Date.now());
  },
};
