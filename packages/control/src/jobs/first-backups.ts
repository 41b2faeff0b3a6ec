/** Asks for a volume's first scheduled backup soon after it has data, on the leader of the system shard. */
import { groupsAmong, type VolumeNumber, type VolumeRecord } from '@holdfast/protocol';
import type { RegistryState } from '@holdfast/registry';
import type { Rounds, Workers } from '@holdfast/runtime';
import { dueJob, jobProgress, Schedule } from '@holdfast/schedule';
import type { Registry } from '@holdfast/shard/system/registry';

/** Milliseconds between two looks. */
const LOOK_MS = 10_000;
/** Milliseconds from the first sight of data to the backup, in which a program can finish setting itself up; and at most. */
const SETTLE_MS = { min: 20_000, max: 3_600_000 } as const;

/** After so many empty backups the wait doubles each time. An empty file system changes the image of a block volume a few times. */
const PROMPT_ASKS = 5;

/** What {@link FirstBackups} works with. */
export interface FirstBackupsOptions {
  readonly registry: Pick<Registry, 'isLeader' | 'applied' | 'executeAsLeader'>;
  /** Adds the bytes of their files, where a replica of their shard answers. */
  readonly space: {
    withUsage(
      volumes: readonly VolumeRecord[],
    ): Promise<(VolumeRecord & { readonly usedBytes?: number })[]>;
  };
  readonly workers: Workers;
  /** Milliseconds since the epoch: what schedules are read with. */
  readonly now: () => number;
  /** Milliseconds that only grow. */
  readonly clock: () => number;
}

/** A volume of which no data is backed up. */
interface Watched {
  /** What it held when a backup was last asked for. */
  readonly askedBytes: number;
  /** How often that was. */
  readonly asks: number;
  /** Since when it holds something else. */
  seenMs?: number;
}

/** Runs on every peer; acts only where the system shard is led. */
export class FirstBackups {
  readonly #options: FirstBackupsOptions;
  readonly #rounds: Rounds;
  readonly #watched = new Map<VolumeNumber, Watched>();

  constructor(options: FirstBackupsOptions) {
    this.#options = options;
    this.#rounds = options.workers.add(
      'first-backups',
      LOOK_MS,
      () => this.look().then(() => LOOK_MS),
      'all-shards',
    );
  }

  start(): void {
    this.#rounds.start();
  }

  async close(): Promise<void> {
    await this.#rounds.stop();
  }

  /** One look. Throws the registry's outages. */
  async look(): Promise<void> {
    const { registry, space, now, clock } = this.#options;
    const lacking = registry.isLeader ? withoutBackup(registry.applied()) : [];
    const numbers = new Set(lacking.map(({ number }) => number));
    for (const number of this.#watched.keys())
      if (!numbers.has(number)) this.#watched.delete(number);
    const idle = lacking.filter((volume) => !isUnderWay(volume, now()));
    for (const { number: volume, usedBytes = 0 } of await space.withUsage(idle)) {
      const watched = this.#watched.getOrInsert(volume, { askedBytes: 0, asks: 0 });
      if (usedBytes === 0 || usedBytes === watched.askedBytes) continue;
      watched.seenMs ??= clock();
      const settleMs = SETTLE_MS.min * 2 ** Math.max(0, watched.asks - PROMPT_ASKS);
      if (clock() - watched.seenMs < Math.min(SETTLE_MS.max, settleMs)) continue;
      await registry.executeAsLeader({ op: 'ask-job', job: { kind: 'backup', volume } });
      this.#watched.set(volume, { askedBytes: usedBytes, asks: watched.asks + 1 });
    }
  }
}

/** The volumes with a schedule that has not run yet, or only while they were empty. */
function withoutBackup(state: RegistryState): VolumeRecord[] {
  const places = new Map(state.repositories.map(({ name, place }) => [name, place]));
  const records = [...state.volumes].flatMap(({ record, removal }) => (removal ? [] : record));
  // A backup of only some volumes of a group would be passed over by every restore.
  const unready = new Set(
    groupsAmong(records).flatMap(({ volumes }) => (volumes.some(isBeingRestored) ? volumes : [])),
  );
  return records.flatMap((record) => {
    const { backupRuns, lastBackup, otherBackups = [], policy } = record;
    if (backupRuns === undefined || record.state !== 'ready' || unready.has(record)) return [];
    const place = places.get(policy.backupRepository ?? '');
    const last = [lastBackup, ...otherBackups].find((one) => one && one.repository === place);
    // The root counts as a file, and the bytes of a block volume are those of its image.
    const isLacking =
      last === undefined ? backupRuns.done === 0 : last.files <= 1 || last.bytes === 0;
    return isLacking ? [record] : [];
  });
}

function isBeingRestored({ restore }: VolumeRecord): boolean {
  return restore?.state === 'restoring' && restore.trouble === undefined;
}

/** Whether a worker has a run of the volume, or will get one without being asked. */
function isUnderWay({ backupRuns: runs, policy }: VolumeRecord, nowMs: number): boolean {
  if (runs === undefined || runs.claim !== undefined || runs.failures > 0) return true;
  return (
    dueJob(Schedule.parse(policy.backupSchedule ?? ''), jobProgress(runs), nowMs) !== undefined
  );
}
