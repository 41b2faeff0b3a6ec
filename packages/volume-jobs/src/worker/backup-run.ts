/** Makes the backups of one scheduled run: of a volume, or of its whole group at one instant. */
import { randomUUID } from 'node:crypto';
import { listSnapshots, type ReportDamaged, type Repository } from '@holdfast/backup';
import type { ClusterClient } from '@holdfast/client';
import {
  describeFailure,
  GROUP_VOLUMES_MAX,
  type GroupOrder,
  HoldfastError,
  isIncompleteError,
  type JobOrder,
  type Snapshot,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { pause } from '@holdfast/runtime';
import { type AskForHooks, withHooks } from '@holdfast/schedule';
import { noteBackup, noteFound } from '../backup/backup-reports.ts';
import { backupVolume, heldIn } from '../backup/backup-volume.ts';
import { groupTags } from '../backup/group-backups.ts';
import { FOR_GROUP_TAG, SCHEDULE_TAG } from '../backup/keep-rules.ts';
import { backupHost } from '../backup/lineage.ts';
import { type TakeSnapshot, withGroupSnapshots } from '../snapshot-hold.ts';
import type { HeldRun } from './held-run.ts';

/** Milliseconds to wait for others who have the repository for themselves, or for a round of a mirror. */
export const LOCK_WAIT_MS = 10 * 60_000;

/** Milliseconds between two looks whether a round of a mirror has ended. */
const ROUND_LOOK_MS = 1_000;

/** What runs work with. */
export interface RunParts {
  /** With a session of the run's own. */
  readonly client: ClusterClient;
  readonly held: HeldRun;
  /** The run is lost, or the worker stops. */
  readonly signal: AbortSignal;
  readonly report: (event: string, fields: Readonly<Record<string, unknown>>) => void;
}

/** Damage to other backups is told, and does not stand in the way of this one. */
export function damagedIn(
  { repository: { place } }: JobOrder,
  { report }: RunParts,
): ReportDamaged {
  return (backup, problem) => report('backup.damaged', { place, backup, problem });
}

type Member = GroupOrder['members'][number];

/** The volumes of a backup's order. */
export function membersOf({ group, volume, due }: JobOrder): readonly Member[] {
  if (volume === undefined) throw new HoldfastError('INTERNAL', 'a backup of no volume');
  return group?.members ?? [{ volume, due }];
}

/** What a run's backup is known by, so that it is made once, whoever takes the run up. */
function runTag({ volume, due }: Member): string {
  return due === undefined ? FOR_GROUP_TAG : `holdfast-run=${volume.number}/${due}`;
}

/** One volume's failure does not keep the others from being backed up. */
export class BackupRun {
  readonly #order: JobOrder;
  readonly #repository: Repository;
  readonly #parts: RunParts;
  readonly #failures = new Map<VolumeNumber, unknown>();

  constructor(order: JobOrder, repository: Repository, parts: RunParts) {
    this.#order = order;
    this.#repository = repository;
    this.#parts = parts;
  }

  /** Resolves to the error of each volume that has no backup. Throws if the run is lost, and for what concerns them all. */
  async make(): Promise<ReadonlyMap<VolumeNumber, unknown>> {
    const { group } = this.#order;
    const open = await this.#notYetMade();
    if (open.length === 0) return this.#failures;
    const whyApart = group && (await this.#makeTogether(group));
    if (group === undefined || whyApart !== undefined)
      for (const member of open)
        await this.#makeOne(member).catch((error: unknown) => this.#fail(member.volume, error));
    if (group !== undefined) await this.#noteGroup(group, whyApart);
    return this.#failures;
  }

  /** The members that are due, without those whose backup a worker has made that died before it could tell. */
  async #notYetMade(): Promise<Member[]> {
    const { client, signal, report } = this.#parts;
    // Other clusters that share the repository have the same numbers and times.
    const own = backupHost(client.cluster.map.clusterId);
    const all = await listSnapshots(this.#repository, signal, damagedIn(this.#order, this.#parts));
    const open: Member[] = [];
    for (const member of membersOf(this.#order).filter(({ due }) => due !== undefined)) {
      const [{ name, number: volume }, tag] = [member.volume, runTag(member)];
      const snapshot = all.findLast(({ hostname, tags }) => hostname === own && tags.includes(tag));
      if (snapshot === undefined) {
        open.push(member);
        continue;
      }
      report('backup.found', { volume: name, backup: snapshot.id });
      const held = await heldIn(this.#repository, snapshot, signal);
      await noteFound(client, this.#order.repository.place, { volume, snapshot, ...held });
    }
    return open;
  }

  /** Resolves to why the instant could not be held, and then nothing is backed up. */
  async #makeTogether({ members, incomplete }: GroupOrder): Promise<string | undefined> {
    if (members.length > GROUP_VOLUMES_MAX)
      return `it has ${members.length} volumes, and a group at most ${GROUP_VOLUMES_MAX}`;
    // Those that are due come last. So where their backups are found, the group was finished.
    const ordered = members.toSorted((a, b) => Number(Boolean(a.due)) - Number(Boolean(b.due)));
    const volumes = ordered.map(({ volume }) => volume);
    const count = members.length + incomplete.length;
    const areCopies = volumes.some(({ isStandby }) => isStandby);
    const of = {
      volumes,
      name: undefined,
      repository: this.#repository.config.id,
      take: areCopies ? this.#betweenRounds : this.#withHooksOf(volumes),
      onFailure: (volume: VolumeRecord, error: unknown) => this.#fail(volume, error),
    };
    try {
      await withGroupSnapshots(this.#parts.client, of, (volume, snapshot) =>
        this.#makeOne(ordered[volumes.indexOf(volume)] ?? { volume }, { snapshot, count }),
      );
      return undefined;
    } catch (error) {
      this.#parts.signal.throwIfAborted();
      if (areCopies && isIncompleteError(error)) throw error;
      return describeFailure(error);
    }
  }

  /** A standby's copies show one instant only when a round of their mirror has ended. No program here writes to them, so no hooks run. */
  readonly #betweenRounds: TakeSnapshot = async (step) => {
    const { signal } = this.#parts;
    for (const endMs = performance.now() + LOCK_WAIT_MS; ; await pause(ROUND_LOOK_MS, signal))
      try {
        signal.throwIfAborted();
        return await step();
      } catch (error) {
        if (!isIncompleteError(error) || performance.now() > endMs) throw error;
      }
  };

  async #noteGroup({ members, incomplete }: GroupOrder, whyApart?: string): Promise<void> {
    const { client, signal } = this.#parts;
    const volumes = members.map(({ volume }) => volume);
    const failed = volumes.filter(({ number }) => this.#failures.has(number));
    // Then their own failures say all that there is to say.
    if (failed.length === volumes.length) return;
    const lacks = [
      ...incomplete.map((name) => `volume '${name}' is incomplete`),
      ...failed.map(
        ({ name, number }) =>
          `the backup of '${name}' failed: ${describeFailure(this.#failures.get(number))}`,
      ),
    ];
    const numbers = volumes.map(({ number }) => number);
    const failure = whyApart ?? lacks[0];
    await client.call('registry.group-run-note', { volumes: numbers, failure }, signal);
  }

  #fail({ number }: VolumeRecord, error: unknown): void {
    this.#parts.signal.throwIfAborted();
    this.#failures.set(number, error);
  }

  #withHooksOf(volumes: readonly VolumeRecord[]): TakeSnapshot {
    const { client, signal } = this.#parts;
    const asks = volumes.map(({ number }): AskForHooks => {
      const wish = { id: randomUUID(), volume: number };
      return (step) => client.hooks.ask({ ...wish, step }, signal);
    });
    return (step) => withHooks(asks, step);
  }

  /** `group`: the member's snapshot of its group, and how many volumes that has. */
  async #makeOne(
    member: Member,
    group?: { readonly snapshot: Snapshot; readonly count: number },
  ): Promise<void> {
    const { client, held, signal, report } = this.#parts;
    const [{ place }, { volume }] = [this.#order.repository, member];
    const startedMs = performance.now();
    let bytesExpected: number | undefined;
    const request = {
      volume: volume.name,
      number: volume.number,
      ...(group && { name: group.snapshot.name, generation: group.snapshot.generation }),
      tags: [
        SCHEDULE_TAG,
        runTag(member),
        ...(group ? groupTags(group.snapshot.timeNs, group.count) : []),
      ],
      isForced: false,
      lockWaitMs: LOCK_WAIT_MS,
      take: this.#withHooksOf([volume]),
      beforeSnapshot: () => held.confirm(),
    };
    const result = await backupVolume(client, this.#repository, request, {
      onExpected: ({ bytes }) => {
        bytesExpected = bytes;
      },
      onProgress: ({ files, bytesDone: bytes }) =>
        held.tell({ files, bytes, ...(bytesExpected !== undefined && { bytesExpected }) }),
      onDamage: (problem) => report('backup.damaged', { place, problem }),
      onWarning: (path, text) => report('backup.warning', { volume: volume.name, path, text }),
      signal,
    });
    const tookMs = performance.now() - startedMs;
    await noteBackup(client, place, { result, tookMs });
    report('backup.made', { volume: volume.name, backup: result.snapshot.id });
  }
}
