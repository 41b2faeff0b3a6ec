/**
 * Stops a peer without which the cluster was recovered. Lost hosts that return together may be a
 * majority of the old cluster, and would acknowledge writes that nobody else ever sees.
 *
 * A majority that works, or has worked since the recovery, is not stopped: the recovery may have been run on a host that was merely cut off.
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
import type { Log } from '@holdfast/runtime';
import { interruptible, mapInParallel, type Rounds, type Workers } from '@holdfast/runtime';
import { type MapCache, readMap } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import { generationOf, lastMet } from '../membership/generation.ts';
import { readGenerationNote } from '../membership/generation-note.ts';
import type { PeerIdentityFiles } from '../membership/identity.ts';
import {
  type Incarnation,
  leftBehindRefusal,
  readRecoveryNote,
  writeRecoveryNote,
} from '../membership/incarnation.ts';
import { CLUSTER_INCARNATION } from '../membership/recovery-note.ts';
import { readSplit, writeSplit } from './split-note.ts';

/** Milliseconds for a peer to answer, and between two rounds. */
const ANSWER_MS_MAX = 2_000;
const ROUND_MS = 2_000;
/** Peers that are asked at a time. */
const ASKED_MAX = 32;

/** A recovery without this peer. `atMs` is NaN if the survivor does not tell. */
interface FoundRecovery {
  readonly cluster: ClusterIncarnation;
  readonly atMs: number;
}

/**
 * Throws FORBIDDEN if a voter of the system shard says that this peer was left behind, or any peer has
 * said so before, unless its majority has gone on in spite of that. Silence refuses nothing.
 * Call it with the directory locked, before anything is served.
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
  try {
    const split = await readSplit(dataDirectory);
    const found = await findNewer(peers, voters, { own });
    const recovery = found.find((one) => !isSame(one.cluster, split));
    if (recovery === undefined) return;
    const { cluster } = recovery;
    if (
      (await hasOutlived(dataDirectory, self, recovery)) ||
      (await isSplitElsewhere(peers, voters, cluster))
    )
      return await writeSplit(dataDirectory, cluster);
    await writeRecoveryNote(dataDirectory, { cluster });
    throw leftBehindRefusal(dataDirectory);
  } finally {
    peers.close();
  }
}

/** Recoveries that were made apart can have the same number. */
function isSame(a: ClusterIncarnation, b: ClusterIncarnation | undefined): boolean {
  return a.incarnation === b?.incarnation && a.survivors.join() === b.survivors.join();
}

/** Whether this peer has had a majority after the recovery, by their clocks. It was not lost then, though it may have none now. */
async function hasOutlived(
  dataDirectory: string,
  self: PeerNumber,
  { atMs }: FoundRecovery,
): Promise<boolean> {
  const { generations } = await readGenerationNote(dataDirectory);
  return lastMet(generationOf(generations, self)) > atMs;
}

/** Whether other peers go on in spite of a recovery. They may need this one for their majority. */
async function isSplitElsewhere(
  peers: Peers,
  asked: readonly PeerNumber[],
  cluster: ClusterIncarnation,
): Promise<boolean> {
  const answers = await mapInParallel(asked, ASKED_MAX, async (peer) => {
    try {
      const how = { deadlineMs: ANSWER_MS_MAX };
      const { split, replicas } = await peers.to(peer).call(RPC.survey, {}, how);
      return isSame(cluster, split) || replicas.some(({ leader }) => leader !== 0);
    } catch {
      return false;
    }
  });
  return answers.includes(true);
}

/** The incarnations above `own` in which some of the peers refuse this one. Never rejects. */
async function findNewer(
  peers: Peers,
  asked: readonly PeerNumber[],
  { own, signal }: { readonly own: number; readonly signal?: AbortSignal },
): Promise<FoundRecovery[]> {
  const request = { sinceEpoch: Number.MAX_SAFE_INTEGER };
  const found = await mapInParallel(asked, ASKED_MAX, async (peer) => {
    try {
      await peers
        .to(peer)
        .call(RPC.map, request, { deadlineMs: ANSWER_MS_MAX, ...(signal && { signal }) });
      return undefined;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'FORBIDDEN') return undefined;
      const cluster = CLUSTER_INCARNATION.safeParse(error.detail['cluster']).data;
      return cluster && { cluster, atMs: Date.parse(String(error.detail['at'])) };
    }
  });
  return found
    .filter((one) => one !== undefined)
    .filter(({ cluster }) => cluster.incarnation > own);
}

/** What {@link LeftBehindWatch} works with. */
export interface LeftBehindParts {
  readonly self: PeerNumber;
  readonly config: { readonly dataDirectory: string };
  readonly map: Pick<MapCache, 'current'>;
  readonly incarnation: Incarnation;
  readonly peers: Peers;
  readonly registry: Pick<Registry, 'view'>;
  readonly log: Log;
  readonly workers: Workers;
  readonly onFatal: (error: unknown) => void;
}

/** Keeps asking the peers that seem to be away: they may have gone on without this one. */
export class LeftBehindWatch {
  readonly #parts: LeftBehindParts;
  readonly #heartbeat: { readonly isHeard: boolean };
  readonly #rounds: Rounds;
  #rival: ClusterIncarnation | undefined;

  constructor(parts: LeftBehindParts, heartbeat: { readonly isHeard: boolean }) {
    this.#parts = parts;
    this.#rounds = parts.workers.add('split-search', ROUND_MS, (signal) =>
      this.#look(signal).then(() => ROUND_MS),
    );
    this.#heartbeat = heartbeat;
  }

  /** A cluster that was recovered out of this one, and has answered in the last round. */
  get rival(): ClusterIncarnation | undefined {
    return this.#rival;
  }

  start(): void {
    this.#rounds.start();
  }

  async #look(signal: AbortSignal): Promise<void> {
    const { self, config, map, incarnation, peers, log, onFatal } = this.#parts;
    // Without a leader, the map cannot say who is away.
    const asked = (map.current?.peers ?? [])
      .filter(
        ({ number, state }) => number !== self && (state !== 'up' || !this.#heartbeat.isHeard),
      )
      .map(({ number }) => number);
    const own = incarnation.current?.incarnation ?? 0;
    const found = await findNewer(peers, asked, { own, signal });
    const split = found.length === 0 ? undefined : await readSplit(config.dataDirectory);
    this.#rival = found.find((one) => isSame(one.cluster, split))?.cluster;
    const recovery = found.find((one) => !isSame(one.cluster, split));
    if (recovery === undefined) return;
    const { cluster } = recovery;
    if (
      (await hasOutlived(config.dataDirectory, self, recovery)) ||
      (await this.#hasMajority(signal))
    ) {
      this.#rival = cluster;
      log.error({ event: 'cluster.split', ...cluster });
      // Without the note, the next round asks again.
      await writeSplit(config.dataDirectory, cluster).catch(() => {});
    } else if (!signal.aborted) {
      // Without the note, the next start asks again.
      await incarnation.store({ cluster }).catch(() => {});
      onFatal(leftBehindRefusal(config.dataDirectory));
    }
  }

  /** A read of the registry needs one. Waiting for an election does no harm: meanwhile nothing is acknowledged. */
  async #hasMajority(signal: AbortSignal): Promise<boolean> {
    try {
      await interruptible(this.#parts.registry.view({ view: 'revision' }), signal);
      return true;
    } catch {
      return false;
    }
  }

  close(): Promise<void> {
    return this.#rounds.stop();
  }
}
