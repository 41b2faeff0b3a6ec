/** Joins a mirror's other cluster, and renews the certificate there, as any client does. */
import type { ClientMembership } from '@holdfast/volume-jobs/mirror/partner';

/** Milliseconds for a join. A worker tries again, and must not be held up when it is to promote. */
const JOIN_MS = 5_000;

/** It loads gRPC only when it is used. */
export const MEMBERSHIP: ClientMembership = {
  join: async (dataDirectory, { token, addresses }) => {
    const [{ joinCluster }, { parseToken }] = await Promise.all([
      import('@holdfast/node'),
      import('@holdfast/control/access/tokens'),
    ]);
    // A second join with the same token takes the place of the first.
    const name = `mirror-${parseToken(token).id}`;
    const waitMs = JOIN_MS * addresses.length;
    await joinCluster({ dataDirectory, token, peer: addresses, role: 'client', name, waitMs });
  },
  renew: async (directory, addresses) => {
    const { renewClient } = await import('@holdfast/node/renewal');
    await renewClient(directory, addresses, Date.now());
  },
};
