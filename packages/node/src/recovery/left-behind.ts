/**
 * Stops a peer without which the cluster was recovered. Lost hosts that return together may be a
 * majority of the old cluster, and would acknowledge writes that nobody else ever sees.
 */
import {
  type ClusterIncarnation,
  HoldfastError,
  isLeftBehind,
  membersOf,
  type PeerNumber,
  SYSTEM_SHARD,
} from '@holdfast/protocol';
import { Peers, RPC } from '@holdfast/rpc';
import { mapInParallel, Rounds } from '@holdfast/waiting';
import type { PeerIdentityFiles } from '../membership/identity.ts';
import {
  type Incarnation,
  leftBehindRefusal,
  readRecoveryNote,
  writeRecoveryNote,
} from '../membership/incarnation.ts';
import { type MapCache, readMap } from '../membership/map-cache.ts';
import { CLUSTER_INCARNATION } from '../membership/recovery-note.ts';

/** Milliseconds for a peer to answer, and between two rounds. */
const ANSWER_MS_MAX = 2_000;
const ROUND_MS = 2_000;
/** Peers that are asked at a time. */
const ASKED_MAX = 32;

/**
 * Throws FORBIDDEN if a voter of the system shard says that this peer was left behind, or any peer has
 * said so before. Silence refuses nothing. Call it with the directory locked, before anything is served.
 */
export async function refuseLeftBehind(
  dataDirectory: string,
  { clusterId, tls, number: self }: PeerIdentityFiles,
): Promise<void> {
  const noted = (await readRecoveryNote(dataDirectory))?.cluster;
  if (isLeftBehind(noted, self)) throw leftBehindRefusal(dataDirectory);
  const map = await readMap(dataDirectory);
  const own = Math.max(noted?.incarnation ?? 0, map?.recovery?.incarnation ?? 0);
  const voters = membersOf(map, SYSTEM_SHARD).filter((voter) => voter !== self);
  const addressOf = (peer: PeerNumber) =>
    map?.peers.find((one) => one.number === peer)?.grpcAddress;
  const peers = new Peers({ clusterId, tls, addressOf });
  const cluster = await findNewer(peers, voters, { own }).finally(() => peers.close());
  if (cluster === undefined) return;
  await writeRecoveryNote(dataDirectory, { cluster });
  throw leftBehindRefusal(dataDirectory);
}

/** An incarnation above `own`, in which one of the peers refuses this one. Never rejects. */
async function findNewer(
  peers: Peers,
  asked: readonly PeerNumber[],
  { own, signal }: { readonly own: number; readonly signal?: AbortSignal },
): Promise<ClusterIncarnation | undefined> {
  const request = { sinceEpoch: Number.MAX_SAFE_INTEGER };
  const found = await mapInParallel(asked, ASKED_MAX, async (peer) => {
    try {
      await peers
        .to(peer)
        .call(RPC.map, request, { deadlineMs: ANSWER_MS_MAX, ...(signal && { signal }) });
      return undefined;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'FORBIDDEN') return undefined;
      return CLUSTER_INCARNATION.safeParse(error.detail['cluster']).data;
    }
  });
  return found.find((cluster) => cluster !== undefined && cluster.incarnation > own);
}

/** What {@link LeftBehindWatch} works with. */
export interface LeftBehindParts {
  readonly self: PeerNumber;
  readonly config: { readonly dataDirectory: string };
  readonly map: Pick<MapCache, 'current'>;
  readonly incarnation: Incarnation;
  readonly peers: Peers;
  readonly onFatal: (error: unknown) => void;
}

/** Keeps asking the peers that seem to be away: they may have gone on without this one. */
export class LeftBehindWatch {
  readonly #parts: LeftBehindParts;
  readonly #heartbeat: { readonly isHeard: boolean };
  readonly #rounds = new Rounds((signal) => this.#look(signal).then(() => ROUND_MS));

  constructor(parts: LeftBehindParts, heartbeat: { readonly isHeard: boolean }) {
    this.#parts = parts;
    this.#heartbeat = heartbeat;
  }

  start(): void {
    this.#rounds.start();
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { self, config, map, incarnation, peers, onFatal } = this.#parts;
    // Without a leader, the map cannot say who is away.
    const asked = (map.current?.peers ?? [])
      .filter(
        ({ number, state }) => number !== self && (state !== 'up' || !this.#heartbeat.isHeard),
      )
      .map(({ number }) => number);
    const own = incarnation.current?.incarnation ?? 0;
    const cluster = await findNewer(peers, asked, { own, signal });
    if (cluster === undefined) return;
    // Without the note, the next start asks again.
    await incarnation.store({ cluster }).catch(() => {});
    onFatal(leftBehindRefusal(config.dataDirectory));
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }
}
