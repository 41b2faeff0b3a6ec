/** Leads a recovery from a lost majority, on the peer that the operator asks. README.md has the steps. */
import type { RecoveryReport } from '@holdfast/api/shapes/recovery';
import type { VolumeLifecycle } from '@holdfast/control/volumes/volumes';
import {
  type ClusterIncarnation,
  codeOf,
  HoldfastError,
  isRefusal,
  type PeerNumber,
  ROOT_VOLUME,
  SYSTEM_SHARD,
  type VolumeRecord,
  volumesWithTrash,
} from '@holdfast/protocol';
import { RPC } from '@holdfast/rpc';
import { mapInParallel } from '@holdfast/runtime';
import type { QueryShard } from '@holdfast/shard/calls/shard-calls';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { Registry } from '@holdfast/shard/system/registry';
import type { Incarnation } from '../membership/incarnation.ts';
import type { RecoveryNote } from '../membership/recovery-note.ts';
import {
  checkFeasible,
  incarnationFor,
  planOf,
  type RecoveryFindings,
  registryChangeOf,
  storedPlan,
} from './plan.ts';
import { reportOf } from './report.ts';
import { askAll, callPeer, type SurveyParts, surveyCluster } from './survey.ts';
import type { Survivor } from './survivor.ts';

/** What {@link Recovery} works with. */
export interface ClusterRecoveryParts extends Omit<SurveyParts, 'survivor'> {
  readonly map: Pick<MapCache, 'current'>;
  readonly incarnation: Incarnation;
  readonly registry: Pick<Registry, 'execute' | 'changeMap' | 'view'>;
  readonly volumes: Pick<VolumeLifecycle, 'deleteTrashed'>;
  readonly queryShard: QueryShard;
}

/** Peers that are called, and volumes that are looked for, at a time. */
const CALLS_MAX = 32;

/** Each method is a step of `holdfast cluster recover`, in this order. All can be repeated. */
export class Recovery {
  readonly #parts: ClusterRecoveryParts & { readonly survivor: Survivor };

  constructor(parts: ClusterRecoveryParts, survivor: Survivor) {
    this.#parts = { ...parts, survivor };
  }

  /**
   * Says what a recovery would do, and changes nothing. Takes some seconds while peers are silent.
   * Throws CONFLICT if none is needed or possible, and ENOSPC.
   */
  async report(): Promise<RecoveryReport> {
    const found = await surveyCluster(this.#parts);
    return reportOf(found, this.#decide(found));
  }

  #decide(found: RecoveryFindings): ClusterIncarnation {
    if (!found.survivors.some(({ peer }) => peer === this.#parts.self))
      throw new HoldfastError('CONFLICT', 'this peer was removed; run the command on another host');
    const cluster = incarnationFor(found);
    if (cluster.incarnation !== found.latest?.incarnation) checkFeasible(found);
    return cluster;
  }

  /**
   * Gives up all peers but `survivors`, which are those of the report. When it resolves, each of them
   * has stored the plan and restarts. Throws as {@link report}, CONFLICT if other peers answer now, and
   * the outage of a survivor.
   */
  async begin(survivors: readonly number[]): Promise<void> {
    const found = await this.#askFor(survivors);
    const cluster = this.#decide(found);
    let plan = storedPlan(found, cluster);
    if (plan === undefined) {
      await this.#send(found, { cluster });
      // Only now are the logs certain to stay as they are: a lost host could have returned until here.
      plan = planOf(await this.#askFor(survivors), new Date().toISOString());
    }
    await this.#send(found, { cluster, plan });
  }

  async #askFor(expected: readonly number[]): Promise<RecoveryFindings> {
    const found = await askAll(this.#parts);
    if (found.survivors.map(({ peer }) => peer).join() === expected.join()) return found;
    const message = 'other peers answer now than a moment ago; run the command again';
    throw new HoldfastError('CONFLICT', message);
  }

  /** This peer comes last, since a plan makes it restart. */
  async #send({ map }: RecoveryFindings, note: RecoveryNote): Promise<void> {
    const { self, survivor } = this.#parts;
    const isOther = (peer: PeerNumber) => peer !== self && note.cluster.survivors.includes(peer);
    const others = map.peers.filter(({ number }) => isOther(number));
    await mapInParallel(others, CALLS_MAX, (peer) =>
      callPeer(this.#parts, peer, RPC.recover, note),
    );
    if (note.cluster.survivors.includes(self)) await survivor.take(note);
  }

  /**
   * Waits for every shard to serve again, and marks the volumes that none has as lost. Returns their
   * names. Throws an outage after the bounded wait, and while this peer has yet to restart.
   */
  async resume(): Promise<readonly string[]> {
    const { map, incarnation, registry, queryShard } = this.#parts;
    const { note } = incarnation;
    if (note !== undefined && note.isApplied !== true)
      throw new HoldfastError('NO_QUORUM', 'the peer has yet to apply the plan of the recovery');
    // A system shard that has kept its majority gets the change as it gets any other.
    if (note?.plan !== undefined && !incarnation.isInMap)
      await registry.changeMap(registryChangeOf(note.cluster, note.plan));
    const shards = (map.current?.shards ?? []).filter(({ shard }) => shard !== SYSTEM_SHARD);
    await mapInParallel(shards, CALLS_MAX, ({ shard }) =>
      queryShard(shard, ROOT_VOLUME, { view: 'known-chunks', chunks: [] }),
    );
    const all = await volumesWithTrash((view) => registry.view({ view }));
    await mapInParallel(all, CALLS_MAX, (volume) => this.#markIfLost(volume));
    const { volumes } = await registry.view({ view: 'volumes' });
    return volumes.filter(({ isLost }) => isLost).map(({ name }) => name);
  }

  async #markIfLost({ shard, number, state }: VolumeRecord): Promise<void> {
    const { queryShard, registry, volumes } = this.#parts;
    if (state === 'creating' || state === 'removing') return;
    try {
      await queryShard(shard, number, { view: 'chunks', after: '', count: 1 });
    } catch (error) {
      if (codeOf(error) !== 'ENOENT') throw error;
      if (state !== 'trashed') await registry.execute({ op: 'lose-volume', volume: number });
      // Nothing could be brought back. Below feature level 4, one that has clones stays.
      else await volumes.deleteTrashed(number).catch(unlessRefusal);
    }
  }

  /** Notes that the volumes have been checked. Throws CONFLICT in another incarnation, and outages. */
  finish(incarnation: number): Promise<void> {
    return this.#parts.registry.changeMap({ op: 'finish-recovery', incarnation });
  }
}

function unlessRefusal(error: unknown): void {
  if (!isRefusal(error)) throw error;
}
