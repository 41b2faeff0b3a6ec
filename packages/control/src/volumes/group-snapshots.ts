/**
 * Takes snapshots of several volumes at one instant, on the leader of the system shard. The snapshots of a group have the same
 * name, and the same time to the nanosecond. See docs/decisions/0052-groups.md.
 */
import { randomUUID } from 'node:crypto';
import {
  HoldfastError,
  isOneInstant,
  levelOf,
  type Snapshot,
  type UnsettledGroup,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { OnFailure, Rounds, Workers } from '@holdfast/runtime';
import { scheduledName } from '@holdfast/schedule';
import type { PauseInShard, QueryShard } from '@holdfast/shard/calls/shard-calls';
import { pauseLost } from '@holdfast/shard/pauses';
import type { Registry } from '@holdfast/shard/system/registry';
import { BetweenRounds, midRoundError } from './between-rounds.ts';
import type { FreezeRequests } from './freezes.ts';
import { incompleteError, showsIncomplete } from './incomplete.ts';
import { allOf, GroupPause, untilHeld } from './one-instant.ts';
import { nowNs, refuseScheduledName, snapshotExists, type VolumeSnapshots } from './snapshots.ts';

/** Milliseconds between two looks for groups that were left unsettled. */
const LOOK_MS = 1_000;

/** What {@link GroupSnapshots} works with. */
export interface GroupSnapshotsOptions {
  readonly registry: Pick<Registry, 'isLeader' | 'read' | 'applied' | 'executeAsLeader'>;
  readonly snapshots: VolumeSnapshots;
  readonly freezes: Pick<FreezeRequests, 'ask' | 'end'>;
  readonly pause: PauseInShard;
  readonly look: QueryShard;
  readonly workers: Workers;
}

/** A volume of a group as its caller saw it before the first try: see {@link VolumeSnapshots.since}. */
export interface AskedMember {
  readonly volume: string;
  readonly number: VolumeNumber;
  readonly since: number;
}

/** A member from one try to the next. */
type PendingMember = Omit<AskedMember, 'since'> & { since: number };

/** What the members of a settled group had of it. Unless it is whole, that is removed. */
interface SettledGroup {
  readonly isWhole: boolean;
  readonly taken: readonly { readonly record: VolumeRecord; readonly snapshot: Snapshot }[];
}

/** Runs on every peer, and acts only where the system shard is led. */
export class GroupSnapshots {
  readonly betweenRounds: BetweenRounds;
  readonly #options: GroupSnapshotsOptions;
  readonly #rounds: Rounds;
  /** What is done with each volume now. Groups that share a volume take turns. */
  readonly #busy = new Map<VolumeNumber, Promise<unknown>>();

  constructor(options: GroupSnapshotsOptions) {
    this.#options = options;
    this.betweenRounds = new BetweenRounds({
      mirrors: () => options.registry.applied().mirrors,
      list: (volume) => options.snapshots.list(volume),
    });
    this.#rounds = options.workers.add(
      'groups',
      LOOK_MS,
      (_, failed) => this.#settleLeft(failed),
      'registry',
    );
  }

  start(): void {
    this.#rounds.start();
  }

  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /**
   * Takes the snapshots, all or none, and returns them in the order of `members`. A repeated request gets those of its earlier
   * try. Throws as {@link VolumeSnapshots.create}, NOT_LEADER, and CONFLICT if the instant cannot be held.
   */
  create(members: readonly AskedMember[], name: string, signal: AbortSignal): Promise<Snapshot[]> {
    refuseScheduledName(name);
    return this.#create(members, name, signal);
  }

  /** As {@link create}, for the schedules that are due then, in milliseconds since the epoch. */
  createScheduled(
    members: readonly AskedMember[],
    dueMs: number,
    signal: AbortSignal,
  ): Promise<Snapshot[]> {
    return this.#create(members, scheduledName(dueMs), signal);
  }

  #create(members: readonly AskedMember[], name: string, signal: AbortSignal): Promise<Snapshot[]> {
    const numbers = members.map(({ number }) => number);
    return this.#inTurn(numbers, async () => {
      const { cluster } = await this.#options.registry.read();
      refuseBelowGroups(cluster);
      for (const left of cluster?.unsettledGroups ?? [])
        if (left.name === name && left.volumes.some((one) => numbers.includes(one)))
          await this.#settle(left);
      const pending = members.map((member) => ({ ...member }));
      return untilHeld('no snapshot is taken', () => {
        if (signal.aborted) throw new HoldfastError('EINTR');
        return this.#try(pending, name);
      });
    });
  }

  async #inTurn<T>(volumes: readonly VolumeNumber[], work: () => Promise<T>): Promise<T> {
    const done = Promise.allSettled(volumes.flatMap((one) => this.#busy.get(one) ?? [])).then(work);
    for (const volume of volumes) this.#busy.set(volume, done);
    try {
      return await done;
    } finally {
      for (const volume of volumes) if (this.#busy.get(volume) === done) this.#busy.delete(volume);
    }
  }

  async #try(asked: readonly PendingMember[], name: string): Promise<Snapshot[]> {
    const { snapshots, registry } = this.#options;
    const members = await Promise.all(
      asked.map(async ({ volume, number, since }) => {
        const record = await snapshots.volume({ name: volume, number });
        const operation = { op: 'create-snapshot', name, since, unlessRestoring: true } as const;
        return { record, operation, existing: await snapshots.find(record, name) };
      }),
    );
    const taken = members.find(({ existing }) => existing !== undefined);
    if (taken !== undefined) {
      const own = members.flatMap(({ existing, operation }) =>
        existing !== undefined && existing.generation >= operation.since ? [existing] : [],
      );
      if (own.length === members.length && isOneInstant(own)) return own;
      throw snapshotExists(taken.record.name, name);
    }
    if (!(await this.betweenRounds.holds(members))) throw midRoundError();
    await Promise.all(members.map(({ record }) => snapshots.refuseIncomplete(record)));
    const volumes = asked.map(({ number }) => number);
    // The first freeze writes back the page cache, which may take long. No other volume should stand still for that.
    await this.#whileFrozen(volumes, () => Promise.resolve());
    const group = { id: String(nowNs()), name, volumes };
    const pause = new GroupPause(this.#options.pause, BigInt(group.id), members);
    try {
      await pause.prepare();
      await registry.executeAsLeader({ op: 'begin-group', ...group });
    } catch (error) {
      await pause.cancel();
      throw error;
    }
    const [outcome] = await Promise.allSettled([this.#take(volumes, pause)]);
    const settled = await this.#settle(group).catch((cause: unknown) => {
      throw inDoubt(cause, name);
    });
    if (settled.isWhole) return settled.taken.map(({ snapshot }) => snapshot);
    // A shard takes a removed snapshot for a sign that the request is late, but these were this try's own.
    for (const { record, snapshot } of settled.taken)
      for (const member of asked)
        if (member.number === record.number) member.since = snapshot.generation + 1;
    allOf([outcome]);
    const message = 'a volume of the group was filled or removed at this moment; try again';
    throw incompleteError({ message, isUnderWay: true });
  }

  #take(volumes: readonly VolumeNumber[], pause: GroupPause): Promise<void> {
    return this.#whileFrozen(volumes, async () => {
      await pause.hold();
      // A host may have thawed or attached a volume meanwhile. What is frozen now has nothing in its page cache that the shard lacks.
      const isFrozen = await this.#whileFrozen(volumes, () => Promise.resolve(true)).catch(
        () => false,
      );
      if (!isFrozen) throw pauseLost('a block volume has not stayed frozen');
      allOf(await pause.finish());
    });
  }

  /** Runs a step once the hosts have confirmed that each block volume in use is frozen. Throws CONFLICT if one does not. */
  async #whileFrozen<T>(volumes: readonly VolumeNumber[], step: () => Promise<T>): Promise<T> {
    const { freezes } = this.#options;
    const inUse = (await this.#records(volumes))
      .filter(({ policy, attachedTo }) => policy.type === 'block' && attachedTo.length > 0)
      .map((record) => ({ record, id: randomUUID() }));
    try {
      await Promise.all(
        inUse.map(async ({ record, id }) => {
          if (!(await freezes.ask({ id, volume: record.number }, record.attachedTo)))
            throw notFrozen(record);
        }),
      );
      return await step();
    } finally {
      for (const { id } of inUse) freezes.end(id);
    }
  }

  /** Those that still exist, in the trash too. */
  async #records(volumes: readonly VolumeNumber[]): Promise<VolumeRecord[]> {
    const state = await this.#options.registry.read();
    return volumes.flatMap((number) => state.volume(number) ?? []);
  }

  /**
   * Ends a group's pauses, after which it gets no more snapshots. Unless all members have theirs, they are
   * removed. So whoever does this, and however often, the outcome is the same. Throws an outage.
   */
  async #settle({ id, name, volumes }: UnsettledGroup): Promise<SettledGroup> {
    const { snapshots, registry, pause, look } = this.#options;
    const records = (await this.#records(volumes)).filter(({ state }) => state === 'ready');
    const found = await Promise.all(
      records.map(async (record) => {
        await pause(record.shard, record.number, BigInt(id), { step: 'cancel' });
        const snapshot = await snapshots.find(record, name);
        if (snapshot?.timeNs !== BigInt(id)) return [];
        const isWhole = !(await showsIncomplete(look, record, snapshot.generation));
        return [{ record, snapshot, isWhole }];
      }),
    );
    const taken = found.flat();
    const isWhole =
      taken.length === volumes.length &&
      taken.every((one) => one.isWhole) &&
      (await this.betweenRounds.holds(taken));
    if (!isWhole)
      await Promise.all(
        taken.map(({ record, snapshot }) => snapshots.removeListed(record, snapshot)),
      );
    await registry.executeAsLeader({ op: 'end-group', id });
    return { isWhole, taken };
  }

  async #settleLeft(failed: OnFailure): Promise<number> {
    const { registry } = this.#options;
    if (!registry.isLeader) return LOOK_MS;
    const unsettled = () => registry.applied().cluster?.unsettledGroups ?? [];
    const settle = (group: UnsettledGroup): Promise<unknown> =>
      this.#inTurn(group.volumes, async () => {
        // Whoever had the turn before may have settled it.
        if (unsettled().some(({ id }) => id === group.id)) await this.#settle(group);
      }).catch(failed);
    await Promise.all(unsettled().map(settle));
    return LOOK_MS;
  }
}

/** Throws CONFLICT below feature level 3, where a shard's leader may not know how to pause. */
export function refuseBelowGroups(cluster: { readonly level?: number } | undefined): void {
  if (levelOf(cluster) >= 3) return;
  throw new HoldfastError(
    'CONFLICT',
    "groups of volumes need feature level 3; upgrade all hosts, and run 'holdfast cluster upgrade --finish'",
  );
}

function notFrozen({ name, attachedTo }: VolumeRecord): HoldfastError {
  const hosts = attachedTo.join(', ');
  return new HoldfastError(
    'CONFLICT',
    `${hosts} has not frozen block volume '${name}', so no snapshot of the group is taken; start the volume or CSI driver there, or, if that host is gone, run 'holdfast volume release ${name} --from ${attachedTo[0]}'`,
  );
}

/** An outage after the shards were asked must not read as if nothing had happened. The code stays, by which clients ask again. */
function inDoubt(cause: unknown, name: string): unknown {
  if (!(cause instanceof HoldfastError)) return cause;
  const message = `the outcome is unknown: once the cluster answers again, all of the volumes have snapshot '${name}' or none (${cause.message})`;
  return new HoldfastError(cause.code, message, { cause, detail: cause.detail });
}
