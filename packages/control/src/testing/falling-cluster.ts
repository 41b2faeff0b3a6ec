/** The registry and volume shards in memory, for tests of what takes steps in both. */
import { apply, check, MemoryState, planReclaim, view } from '@holdfast/metadata';
import {
  decode,
  type ErrorCode,
  HoldfastError,
  INTERNAL_SESSION,
  type Operation,
  type OperationAnswer,
  type SessionId,
  type ShardId,
  type Snapshot,
  type VolumeNumber,
  type VolumePolicy,
} from '@holdfast/protocol';
import { type RegistryAnswer, type RegistryChange, RegistryState } from '@holdfast/registry';
import type { RunInShard } from '@holdfast/shard/calls/shard-calls';
import { FIRST_PEER } from '@holdfast/shard/testing/first-peer';
import { VolumeLifecycle } from '../volumes/volumes.ts';

const SHARD_WIDE = ['reclaim', 'chunks-collected'];

/** The registry and two volume shards; whoever works with them may fall over before or after any step. */
export class FallingCluster {
  readonly registry = new RegistryState();
  readonly shards = new Map([1, 2].map((shard) => [shard as ShardId, new MemoryState()]));
  #commands = 0;
  /** Steps until one fails; infinite: none does. */
  left = Number.POSITIVE_INFINITY;
  /** Whether the step that fails has taken effect. */
  isLate = false;

  constructor() {
    this.#change({
      op: 'init-cluster',
      clusterId: 'cc',
      name: 'test',
      volumeShards: 2,
      peer: FIRST_PEER,
      serial: 'a1',
    });
  }

  #change(change: RegistryChange, id = `c${this.#commands++}`): RegistryAnswer {
    const result = this.registry.apply({ v: 1, id, time: '2026-01-01T00:00:00.000Z', change });
    if (result.ok) return result.answer;
    throw new HoldfastError(result.code as ErrorCode, result.message);
  }

  do(shard: ShardId, volume: VolumeNumber, operation: Operation): OperationAnswer {
    const result = apply(this.shards.get(shard) as MemoryState, {
      v: 1,
      session: INTERNAL_SESSION,
      sequence: 1,
      answeredBelow: 1,
      timeNs: 1n,
      volume: SHARD_WIDE.includes(operation.op) ? (0 as VolumeNumber) : volume,
      operation,
    });
    if (this.clones > this.holds) throw new Error('a clone whose snapshot nobody keeps');
    if (result.ok) return result.answer;
    throw new HoldfastError(result.code as ErrorCode, result.message);
  }

  #step<T>(action: () => T): T {
    const isLast = this.left-- === 0;
    if (isLast && !this.isLate) throw new HoldfastError('NO_QUORUM');
    const answer = action();
    if (isLast) throw new HoldfastError('NO_QUORUM');
    return answer;
  }

  /** An operation that its shard refuses. */
  refuse = '';
  /** A shard without a majority. */
  silent = 0;

  /** Operations that are to wait, by name; each tells that it has come, and resolves when it may go on. */
  readonly #waits = new Map<string, () => Promise<void>>();

  #wait(op: string): Promise<void> | undefined {
    const wait = this.#waits.get(op);
    this.#waits.delete(op);
    return wait?.();
  }

  readonly run: RunInShard = async (shard, volume, operation) => {
    await this.#wait(operation.op);
    return this.#step(() => {
      if (shard === this.silent) throw new HoldfastError('NO_QUORUM');
      if (operation.op === this.refuse) throw new HoldfastError('ENOSPC');
      return this.do(shard, volume, operation);
    });
  };

  /** Begins something, and holds up its operation or change of this name, as a recall does. What is answered lets it go on to its end. */
  async heldUp(
    op: Operation['op'] | RegistryChange['op'],
    action: (lifecycle: VolumeLifecycle) => Promise<unknown>,
  ): Promise<() => Promise<unknown>> {
    const [come, free] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    this.#waits.set(op, () => {
      come.resolve();
      return free.promise;
    });
    const outcome = action(this.lifecycle());
    await Promise.race([come.promise, outcome]);
    return () => {
      free.resolve();
      return outcome;
    };
  }

  /** A leader of the system shard, as it begins. */
  lifecycle(): VolumeLifecycle {
    return new VolumeLifecycle({
      registry: {
        execute: async (change, id) => {
          await this.#wait(change.op);
          return this.#step(() => this.#change(change, id));
        },
        view: async (wanted) => {
          if (wanted.view === 'revision') return { revision: this.registry.revision } as never;
          const name = wanted.view === 'volume' ? wanted.name : '';
          const volume = this.registry.volumeNamed(name)?.record;
          return (volume === undefined ? {} : { volume }) as never;
        },
      },
      run: this.run,
      snapshots: {
        sizeForClone: async () => undefined,
        origin: async (volumeName, snapshot) => {
          const record = this.registry.volumeNamed(volumeName)?.record;
          const found = (await this.snapshots()).find(({ name }) => name === snapshot);
          if (record === undefined || found === undefined) throw new HoldfastError('NOT_FOUND');
          return { volume: record.number, volumeName, snapshot, generation: found.generation };
        },
      },
    });
  }

  async snapshots(): Promise<readonly Snapshot[]> {
    const request = { session: INTERNAL_SESSION, volume: 1 as VolumeNumber };
    const wanted = { view: 'snapshots', after: 0, count: 9 } as const;
    const state = this.shards.get(1 as ShardId) as MemoryState;
    return (await view(state, { ...request, view: wanted })).snapshots;
  }

  /** Records of a kind, of volumes (not of trees) of a shard. */
  #recordsOf(shard: number, kind: number): Record<string, unknown>[] {
    const entries = this.shards.get(shard as ShardId)?.entries() ?? [];
    return entries
      .filter(([key]) => key[0] === 0 && key[2] !== 0 && key[3] === kind)
      .map(([, bytes]) => decode<Record<string, unknown>>(bytes));
  }

  /** What the registry says of the volume 'v', and what its shard holds it to. */
  get policies(): Record<'registry' | 'shard', Partial<VolumePolicy>> {
    const { quotaBytes = 0, access = 'many' } = this.registry.volumeNamed('v')?.record.policy ?? {};
    const [{ qb = 0, as = false } = {}] = this.#recordsOf(1, VOLUME_KIND);
    return {
      registry: { quotaBytes, access },
      shard: { quotaBytes: Number(qb), access: as === true ? 'single' : 'many' },
    };
  }

  /** The hosts for whose containers the first shard keeps its volume. */
  get attached(): unknown {
    return this.#recordsOf(1, VOLUME_KIND)[0]?.['at'] ?? [];
  }

  /** Clones in the second shard. */
  get clones(): number {
    return this.#recordsOf(2, VOLUME_KIND).length;
  }

  /** Clones that snapshots in the first shard are kept for. */
  get holds(): number {
    return this.#recordsOf(1, SNAPSHOT_KIND).flatMap(({ c: clones = [] }) => clones).length;
  }

  /** The next leader goes on with what was begun. */
  async rollForward(): Promise<void> {
    this.left = Number.POSITIVE_INFINITY;
    await this.lifecycle().rollForward(this.registry.volumes);
  }

  /** Whether a session finds a volume of the first shard. */
  async isReached(volume: VolumeNumber): Promise<boolean> {
    const session = '0000000000000001' as SessionId;
    const state = this.shards.get(1 as ShardId) as MemoryState;
    const open: Operation = { op: 'open-session', host: 'h' };
    const numbers = { sequence: 1, answeredBelow: 1, timeNs: 1n, volume: 0 as VolumeNumber };
    apply(state, { v: 1, session, ...numbers, operation: open });
    return view(state, { session, volume, view: { view: 'space' } }).then(
      () => true,
      () => false,
    );
  }

  /** All garbage is deleted; what is wrong then. */
  async problems(): Promise<string[]> {
    const found: string[] = [];
    for (const [shard, state] of this.shards) {
      for (let plan = await planReclaim(state, 99); plan !== undefined;) {
        this.do(shard, 0 as VolumeNumber, plan);
        plan = await planReclaim(state, 99);
      }
      found.push(...(await check(state)));
    }
    return found;
  }
}

/** Kinds of keys, see packages/metadata/src/format/keys.ts. */
const VOLUME_KIND = 0x01;
const SNAPSHOT_KIND = 0x41;

/** A volume in the first shard, with a snapshot. */
export async function begun(policy: Partial<VolumePolicy> = {}): Promise<FallingCluster> {
  const cluster = new FallingCluster();
  await cluster.lifecycle().create('v', policy);
  cluster.do(1 as ShardId, 1 as VolumeNumber, { op: 'create-snapshot', name: 's' });
  return cluster;
}

/** Does something with each of its steps failing once, before and after it took effect. */
export async function fallOver(
  prepare: () => Promise<FallingCluster>,
  action: (lifecycle: VolumeLifecycle) => Promise<unknown>,
  verify: (cluster: FallingCluster) => Promise<void>,
): Promise<number> {
  for (let steps = 0; ; steps++) {
    for (const isLate of [false, true]) {
      const cluster = await prepare();
      Object.assign(cluster, { left: steps, isLate });
      const outcome = await action(cluster.lifecycle()).then(
        () => 'done',
        (error: HoldfastError) => error.code,
      );
      await cluster.rollForward();
      await verify(cluster);
      if (outcome === 'done') return steps;
    }
  }
}
