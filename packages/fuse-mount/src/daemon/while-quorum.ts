/** Ends a wait early when the cluster has no quorum, for work that may be left undone. */
import type { ClusterClient } from '@holdfast/client';
import { HoldfastError } from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';

/** Milliseconds before each check of the peers. */
const CHECK_MS = 500;
/** Consecutive checks that must find no quorum, because one miss may be a network glitch. */
const MISSES = 2;

type Peers = Pick<ClusterClient, 'missingPeers'>;

/** Waits for `work`. Throws NO_QUORUM, with the hosts that are missing, when too few peers answer. `work` goes on then. */
export async function whileQuorum(peers: Peers, work: Promise<void>): Promise<void> {
  const over = new AbortController();
  try {
    await Promise.race([work, watch(peers, over.signal)]);
  } finally {
    over.abort();
  }
}

async function watch(peers: Peers, over: AbortSignal): Promise<void> {
  for (let misses = 0; ;) {
    await pause(CHECK_MS, over);
    if (over.aborted) return;
    // It throws when no peer has ever answered.
    const missing = await peers.missingPeers(true).catch(String);
    misses = missing === undefined ? 0 : misses + 1;
    if (misses >= MISSES) throw new HoldfastError('NO_QUORUM', missing);
  }
}
