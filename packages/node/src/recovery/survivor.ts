/** The part that each surviving peer has in a recovery. */
import { forceVoters, type ShardHost, shardLogs, type Wal } from '@holdfast/consensus';
import { encode, HoldfastError, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { commandOf, RPC, type RpcServer } from '@holdfast/rpc';
import { describeCertificate } from '@holdfast/rpc/certificates';
import { type Log, Semaphore } from '@holdfast/runtime';
import type { MapCache } from '@holdfast/shard/system/map-cache';
import type { SystemShard } from '@holdfast/shard/system/system-shard';
import type { WireServer } from '@holdfast/wire';
import { nothing, shapeOf } from '@holdfast/wire/shape';
import type { Identity } from '../membership/identity.ts';
import type { Incarnation } from '../membership/incarnation.ts';
import { RECOVERY_NOTE, type RecoveryNote } from '../membership/recovery-note.ts';
import { lackingBytesForCopy } from './kept-copy.ts';
import { type PeerSurvey, type ReplicaSurvey, registryChangeOf } from './plan.ts';
import { readSplit } from './split-note.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    survey: PeerSurvey;
  }
}

/** What {@link Survivor} works with. */
export interface SurvivorParts {
  readonly self: PeerNumber;
  readonly config: { readonly dataDirectory: string };
  readonly identity: Pick<Identity, 'tls'>;
  readonly map: Pick<MapCache, 'current'>;
  readonly incarnation: Incarnation;
  readonly generations: { readonly isBarred: boolean };
  readonly wal: Wal;
  readonly raft: Pick<ShardHost, 'status' | 'stateless' | 'leaderOf'>;
  readonly wire: Pick<WireServer, 'dropRevoked'>;
  readonly systemShard: () => SystemShard | undefined;
  readonly log: Log;
}

/** What the peer that leads a recovery sends. */
const REQUEST = RECOVERY_NOTE.omit({ isApplied: true });

/** Says what this peer has, stores what is decided, and applies it at the next start. */
export class Survivor {
  readonly #parts: SurvivorParts;
  readonly #restart = Promise.withResolvers<void>();
  /** Requests are taken one at a time. */
  readonly #taking = new Semaphore(1);

  constructor(parts: SurvivorParts) {
    this.#parts = parts;
  }

  /** Resolves when a plan is stored that only a restart applies. */
  get mustRestart(): Promise<void> {
    return this.#restart.promise;
  }

  /** Adds the calls of other survivors. */
  register(rpc: RpcServer): void {
    rpc.handle(RPC.survey, ['node'], nothing, () => this.survey());
    rpc.handle(RPC.recover, ['node'], shapeOf(REQUEST), async ({ request }) => {
      await this.take(request);
      return {};
    });
  }

  /** What this peer has on its disk. Throws UNREACHABLE while it is starting or about to restart. */
  async survey(): Promise<PeerSurvey> {
    const { self, config, identity, incarnation, generations, wal, systemShard } = this.#parts;
    const lackingBytes = await lackingBytesForCopy(config.dataDirectory);
    const split = await readSplit(config.dataDirectory);
    const hasGoneBack = generations.isBarred;
    const replicas = hasGoneBack ? [] : this.#replicas();
    await wal.flush();
    const { note } = incarnation;
    const map = this.#parts.map.current;
    if (map === undefined)
      throw new HoldfastError('NO_QUORUM', 'this peer has no map of the cluster yet');
    const registry = systemShard()?.state;
    const volumes = [...(registry?.volumes ?? [])]
      .filter(({ record }) => record.state === 'ready')
      .map(({ record: { name, shard } }) => ({ name, shard }));
    const { serial } = describeCertificate(identity.tls.cert).identity;
    const nextPeer = registry?.cluster?.nextPeer ?? 0;
    return {
      peer: self,
      serial,
      map,
      ...(note && { note }),
      ...(split && { split }),
      hasGoneBack,
      replicas,
      nextPeer,
      volumes,
      lackingBytes,
    };
  }

  #replicas(): ReplicaSurvey[] {
    const { wal, raft, incarnation } = this.#parts;
    if (incarnation.note?.plan !== undefined && incarnation.note.isApplied !== true)
      throw new HoldfastError('UNREACHABLE', 'the peer restarts to go on with a recovery');
    return shardLogs(wal).map(([shard, log]) => {
      const status = raft.status(shard);
      // It listens before its shards are open, and must not be taken for a peer that has none.
      if (status === undefined) throw new HoldfastError('UNREACHABLE', 'the peer is starting');
      return {
        shard,
        term: status.term,
        lastIndex: log.lastIndex(),
        lastTerm: Number(log.term(log.lastIndex())),
        hasState: !raft.stateless().includes(shard),
        voters: status.membership.voters as readonly PeerNumber[],
        votersOutgoing: status.membership.votersOutgoing as readonly PeerNumber[],
        leader: raft.leaderOf(shard),
        isCatchingUp: status.isCatchingUp,
      };
    });
  }

  /**
   * Stores an incarnation, and its plan if that is given. The peers that it leaves behind are refused
   * from then on. A repeated request has no effect. Throws CONFLICT if another recovery came first.
   */
  take(request: Omit<RecoveryNote, 'isApplied'>): Promise<void> {
    return this.#taking.run(() => this.#take(request));
  }

  async #take({ cluster, plan }: RecoveryNote): Promise<void> {
    const { self, incarnation, wire, log } = this.#parts;
    const { current, note } = incarnation;
    const isSame =
      current?.incarnation === cluster.incarnation &&
      current.survivors.join() === cluster.survivors.join();
    const isNewer = cluster.incarnation > (current?.incarnation ?? 0);
    if (!(isSame || isNewer) || !cluster.survivors.includes(self))
      throw new HoldfastError(
        'CONFLICT',
        'another recovery has begun meanwhile; run the command again',
      );
    if (isSame && (plan === undefined || note?.plan !== undefined)) return;
    await incarnation.store({ cluster, ...(plan && { plan }) });
    wire.dropRevoked();
    log.warn({ event: plan === undefined ? 'recovery.begun' : 'recovery.planned', ...cluster });
    if (plan !== undefined) this.#restart.resolve();
  }

  /** Applies a stored plan to this peer's logs, before any shard is open. It can be repeated. */
  async applyPlan(): Promise<void> {
    const { self, incarnation, wal, log } = this.#parts;
    const { note } = incarnation;
    if (note?.plan === undefined || note.isApplied === true) return;
    const { cluster, plan } = note;
    const { term, at } = plan;
    const id = `recover-${cluster.incarnation}`;
    const change = encode(commandOf(registryChangeOf(cluster, plan), id, Date.parse(at)));
    for (const { shard, members: voters, source, discard } of plan.shards) {
      const isOld = (wal.groups.get(shard)?.hardState.term ?? term) < term;
      if (discard?.includes(self) && isOld) await wal.drop(shard);
      const command = shard === SYSTEM_SHARD ? change : undefined;
      if (source === self) await forceVoters(wal, shard, { voters, term, command });
    }
    await incarnation.store({ ...note, isApplied: true });
    log.warn({ event: 'recovery.applied', ...cluster });
  }
}
