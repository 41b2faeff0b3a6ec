/** Takes the snapshots of mirrors, and removes those that neither cluster needs. */

import { randomBytes } from 'node:crypto';
import {
  codeOf,
  HoldfastError,
  MIRROR_SNAPSHOTS,
  type MirrorRecord,
  type MirrorRound,
  type VolumeRecord,
} from '@holdfast/protocol';
import { Semaphore } from '@holdfast/runtime';
import type { Registry } from '@holdfast/shard/system/registry';
import type { VolumeGroups } from '../volumes/groups.ts';
import type { VolumeSnapshots } from '../volumes/snapshots.ts';
import type { MirrorRecords } from './mirror-records.ts';
import { isRoundDue } from './roles.ts';

/** A primary takes a round only when its standby asks, so an outage of any length leaves at most two. */
export class MirrorRounds {
  readonly #records: MirrorRecords;
  readonly #snapshots: VolumeSnapshots;
  readonly #groups: Pick<VolumeGroups, 'create'>;
  /** By the mirror's name. A standby asks again when its call takes long. */
  readonly #turns = new Map<string, Semaphore>();

  constructor(
    records: MirrorRecords,
    snapshots: VolumeSnapshots,
    groups: Pick<VolumeGroups, 'create'>,
  ) {
    this.#groups = groups;
    this.#records = records;
    this.#snapshots = snapshots;
  }

  /** Takes a round if one is due, and returns the record with the newest in `taken`. Throws what a snapshot throws. */
  next(name: string, signal: AbortSignal): Promise<MirrorRecord> {
    const turn = this.#turns.getOrInsertComputed(name, () => new Semaphore(1));
    return turn.run(async () => {
      signal.throwIfAborted();
      const before = await this.#records.get(name);
      const { role, taken, synced } = before;
      if (role !== 'primary' && role !== 'demoted') return before;
      const isFetching = taken !== undefined && taken.snapshot !== synced?.snapshot;
      const isBroken = isFetching && (await this.lacking(taken)) !== undefined;
      if (!isBroken && !isRoundDue(before, Date.now())) return before;
      if (role === 'demoted') await this.#records.enforce(before);
      const suffix = `-${randomBytes(2).toString('hex')}`;
      const round = await this.take(before, MIRROR_SNAPSHOTS, suffix);
      // Nothing is final if the volumes were writable for a moment since.
      const recording = this.#records.change(name, (mirror) =>
        mirror.since === before.since && mirror.taken?.snapshot === taken?.snapshot
          ? { ...mirror, taken: { ...round, isFinal: role === 'demoted' } }
          : mirror,
      );
      const after = await recording.catch(async (error: unknown) => {
        // The mirror was removed meanwhile, and no later round will tidy up.
        if (codeOf(error) === 'NOT_FOUND') await this.clear(round.volumes);
        throw error;
      });
      await this.prune(after);
      return after;
    });
  }

  /** Takes a snapshot of all its volumes at one instant, with the time between `prefix` and `suffix`. Throws NOT_FOUND, CONFLICT. */
  async take({ name, volumes }: MirrorRecord, prefix: string, suffix = ''): Promise<MirrorRound> {
    const records = await this.#records.volumesNamed(volumes);
    const gone = volumes.find((volume) => records.every((one) => one.name !== volume));
    if (gone !== undefined)
      throw new HoldfastError(
        'NOT_FOUND',
        `volume '${gone}' of mirror '${name}' is gone; bring it back, or leave it out with 'holdfast mirror create --replace' on the primary`,
      );
    const at = new Date().toISOString();
    const snapshot = `${prefix}${at.replaceAll(':', '-')}${suffix}`;
    const members = records.map(({ name: volume, number }) => ({ volume, number }));
    await this.#groups.create(members, snapshot, new AbortController().signal);
    return { snapshot, at, volumes };
  }

  /** Throws CONFLICT for a volume that a directory is being moved into: all others would wait for it, perhaps for days. */
  async refuseMoving(volume: VolumeRecord): Promise<void> {
    await this.#snapshots.refuseIncomplete(volume).catch((error: unknown) => {
      if (error instanceof HoldfastError && error.detail['isMove'] === true) throw error;
    });
  }

  /** The name of a volume of the round that does not have its snapshot here. */
  async lacking({ snapshot, volumes }: MirrorRound): Promise<string | undefined> {
    const records = await this.#records.volumesNamed(volumes);
    for (const name of volumes) {
      const record = records.find((one) => one.name === name);
      const all = record === undefined ? [] : await this.#snapshots.list(record);
      if (all.every((one) => one.name !== snapshot)) return name;
    }
    return undefined;
  }

  /** Removes snapshots of rounds that are older than those that the record names. So an outdated record removes none in use. */
  async prune({ volumes, taken, synced }: MirrorRecord): Promise<void> {
    // After a resync that was taken back, only an older round is on both clusters.
    if (synced !== undefined && !synced.snapshot.startsWith(MIRROR_SNAPSHOTS)) return;
    const kept = [taken?.snapshot, synced?.snapshot];
    for (const volume of await this.#records.volumesNamed(volumes)) {
      const all = await this.#snapshots.list(volume);
      const newest = all.findLastIndex(({ name }) => kept.includes(name));
      for (const one of all.slice(0, Math.max(0, newest)))
        if (
          one.name.startsWith(MIRROR_SNAPSHOTS) &&
          !kept.includes(one.name) &&
          one.isKept !== true
        )
          await this.#snapshots.removeListed(volume, one);
    }
  }

  /** Removes the snapshots of all rounds from volumes that leave a mirror, but for the one named. */
  async clear(volumes: readonly string[], kept?: string): Promise<void> {
    for (const volume of await this.#records.volumesNamed(volumes))
      for (const one of await this.#snapshots.list(volume))
        if (one.name.startsWith(MIRROR_SNAPSHOTS) && one.name !== kept && one.isKept !== true)
          await this.#snapshots.removeListed(volume, one);
  }
}

/** Throws CONFLICT if a mirror builds its next round, or a promotion, on that snapshot. Throws outages. */
export async function refuseNeededRound(
  registry: Pick<Registry, 'view'>,
  volume: string,
  snapshot: string,
): Promise<void> {
  if (!snapshot.startsWith(MIRROR_SNAPSHOTS)) return;
  const { mirrors } = await registry.view({ view: 'mirrors' });
  const mirror = mirrors.find(({ volumes }) => volumes.includes(volume));
  if (mirror === undefined || ![mirror.synced?.snapshot, mirror.taken?.snapshot].includes(snapshot))
    return;
  throw new HoldfastError(
    'CONFLICT',
    `mirror '${mirror.name}' needs '${volume}@${snapshot}', and removes it after a later round; 'holdfast mirror rm ${mirror.name}' ends the mirror`,
  );
}
