/** Snapshots and rolls back several volumes at one instant, from any peer. */
import {
  checkOneInstant,
  describeFailure,
  GROUP_VOLUMES_MAX,
  HoldfastError,
  LIMITS,
  levelOf,
  type Snapshot,
  SYSTEM_SHARD,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { RPC, type RpcServer } from '@holdfast/rpc';
import { safetySnapshotName, snapshotNameAt } from '@holdfast/schedule';
import {
  type PauseInShard,
  type ShardCallerOptions,
  shardPauser,
  withLeader,
} from '@holdfast/shard/calls/shard-calls';
import { shapeOf } from '@holdfast/wire/shape';
import { z } from 'zod';
import {
  type AskedMember,
  GroupSnapshots,
  type GroupSnapshotsOptions,
  refuseBelowGroups,
} from './group-snapshots.ts';
import { type GroupMember, GroupPause, untilHeld } from './one-instant.ts';
import { nowNs, type VolumeSnapshots } from './snapshots.ts';

declare module '@holdfast/rpc' {
  interface RpcAnswers {
    group: Awaited<ReturnType<GroupSnapshots['create']>>;
  }
}

/** Milliseconds until the leader is asked again, and for all tries. A later try waits for the one before, and gets its snapshots. */
const TRY_MS = 10_000;
const WAIT_MS = 2 * LIMITS.operationWaitMs;

const CREATE = z.strictObject({
  shard: z.literal(SYSTEM_SHARD),
  name: z.string(),
  members: z
    .array(
      z.strictObject({
        volume: z.string(),
        number: z.custom<VolumeNumber>(Number.isSafeInteger),
        since: z.int().min(1),
      }),
    )
    .max(GROUP_VOLUMES_MAX),
});

/** What {@link VolumeGroups} works with. */
export interface VolumeGroupsOptions extends Omit<GroupSnapshotsOptions, 'pause'> {
  readonly caller: ShardCallerOptions;
  readonly rpc: RpcServer;
}

/** A volume of a request. What is absent is read now. */
interface NamedMember {
  readonly volume: string;
  readonly number?: VolumeNumber | undefined;
  readonly since?: number | undefined;
}

/** There is one on each peer. It answers the others while this one leads the system shard. */
export class VolumeGroups {
  readonly #caller: ShardCallerOptions;
  readonly #snapshots: VolumeSnapshots;
  readonly #pause: PauseInShard;
  readonly #leader: GroupSnapshots;

  constructor({ caller, rpc, ...options }: VolumeGroupsOptions) {
    this.#caller = caller;
    this.#snapshots = options.snapshots;
    this.#pause = shardPauser(caller);
    this.#leader = new GroupSnapshots({ ...options, pause: this.#pause });
    rpc.handle(RPC.group, ['node'], shapeOf(CREATE), ({ request: { members, name } }) =>
      this.#leader.create(members, name, caller.stopping),
    );
  }

  /** See {@link BetweenRounds.yieldTo}. */
  roundEnded(mirror: string, signal: AbortSignal): Promise<void> {
    return this.#leader.betweenRounds.yieldTo(mirror, signal);
  }

  start(): void {
    this.#leader.start();
  }

  close(): Promise<void> {
    return this.#leader.close();
  }

  /** See {@link GroupSnapshots.create}. `given` is the time by default. Also throws BAD_REQUEST for a volume that is named twice. */
  async create(
    volumes: readonly NamedMember[],
    given: string | undefined,
    signal: AbortSignal,
  ): Promise<Snapshot[]> {
    const members = await this.#members(volumes);
    const name = given ?? snapshotNameAt(nowNs());
    const here = () => this.#leader.create(members, name, signal);
    // A caller that has gone must not be asked for again.
    const caller = { ...this.#caller, stopping: AbortSignal.any([this.#caller.stopping, signal]) };
    const call = { here, path: RPC.group, tryMs: TRY_MS, waitMs: WAIT_MS };
    return withLeader(caller, { shard: SYSTEM_SHARD, name, members }, call);
  }

  /** See {@link GroupSnapshots.createScheduled}. Only where the system shard is led. */
  async createScheduled(volumes: readonly VolumeRecord[], dueMs: number): Promise<Snapshot[]> {
    const members = await this.#members(
      volumes.map(({ name, number }) => ({ volume: name, number })),
    );
    return this.#leader.createScheduled(members, dueMs, this.#caller.stopping);
  }

  /**
   * Rolls volumes back to snapshots that they got as one group, and returns the group that keeps what they were. None changes
   * unless all can. Throws as {@link VolumeSnapshots.rollBack}, and CONFLICT for snapshots of different instants. If a failure leaves
   * some rolled back, the error names the others.
   */
  async rollBack(
    volumes: readonly NamedMember[],
    name: string,
    force: boolean,
  ): Promise<Snapshot[]> {
    const members = await this.#members(volumes);
    return untilHeld('no volume is rolled back', async () => {
      const timeNs = nowNs();
      const level = levelOf(this.#caller.map.current);
      const keep = safetySnapshotName('rollback', { timeNs, level, isOfGroup: members.length > 1 });
      const planned = await this.#planRollback(members, { name, keep, force });
      const pause = new GroupPause(this.#pause, timeNs, planned);
      try {
        await pause.prepare();
        // The recalls may have waited for a holder, while containers started.
        await this.#planRollback(members, { name, keep, force });
        await pause.hold();
      } catch (error) {
        await pause.cancel();
        throw error;
      }
      const outcomes = await pause.finish();
      const kept = outcomes.flatMap((one) =>
        one.status === 'fulfilled' ? (one.value.snapshot ?? []) : [],
      );
      const failed = outcomes.find((one) => one.status === 'rejected');
      if (failed === undefined) return kept;
      const open = members.filter((_, index) => outcomes[index]?.status === 'rejected');
      throw new HoldfastError(
        'CONFLICT',
        `the rollback was interrupted, and may have missed ${open.map(({ volume }) => volume).join(', ')}; run it again before you use the volumes (${describeFailure(failed.reason)})`,
        { cause: failed.reason },
      );
    });
  }

  async #planRollback(
    members: readonly AskedMember[],
    {
      name,
      keep,
      force,
    }: { readonly name: string; readonly keep: string; readonly force: boolean },
  ): Promise<GroupMember[]> {
    const planned = await Promise.all(
      members.map(async ({ volume, number, since }) => {
        const record = await this.#snapshots.volume({ name: volume, number });
        const snapshot = await this.#snapshots.checkRollback(record, name, { force, since });
        const { generation } = snapshot;
        const operation = {
          op: 'rollback-volume',
          snapshot: name,
          generation,
          keep,
          since,
        } as const;
        return { record, operation, volume, snapshot };
      }),
    );
    checkOneInstant(planned);
    return planned;
  }

  async #members(volumes: readonly NamedMember[]): Promise<AskedMember[]> {
    refuseBelowGroups(this.#caller.map.current);
    const members = await Promise.all(
      volumes.map(async ({ volume, number, since }) => {
        if (number !== undefined && since !== undefined) return { volume, number, since };
        const now = await this.#snapshots.since({ name: volume, number });
        return { volume, number: now.number, since: since ?? now.since };
      }),
    );
    if (new Set(members.map(({ number }) => number)).size === members.length) return members;
    throw new HoldfastError('BAD_REQUEST', 'a group names each volume once');
  }
}
