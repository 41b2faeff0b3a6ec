/** Creates, lists, compares, rolls back to and removes snapshots. */

import { randomInt } from 'node:crypto';
import {
  askAnew,
  HoldfastError,
  type InodeDifference,
  type InodeNumber,
  LIMITS,
  type MeantVolume,
  nameAndNumber,
  ROOT_INODE,
  type Snapshot,
  type View,
  type ViewAnswers,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';
import { type CallRegistry, registryCaller } from './registry-calls.ts';
import type { Volumes } from './volumes.ts';

/** A linearizable query of a volume in the client's session. */
export type ViewVolume = <V extends View>(
  volume: VolumeRecord,
  view: V,
  signal?: AbortSignal,
) => Promise<ViewAnswers[V['view']]>;

/** What {@link Snapshots} works with. */
export interface SnapshotsOptions {
  readonly cluster: Pick<Cluster, 'callLeader'>;
  readonly volumes: Pick<Volumes, 'get'>;
  readonly view: ViewVolume;
}

/**
 * How one inode differs, with its paths before and after. Paths are bytes as latin1, '' for the
 * root, and absent where the inode does not exist.
 */
export type NamedDifference = InodeDifference & {
  readonly pathBefore?: string;
  readonly pathAfter?: string;
};

/** The snapshots of volumes. */
export class Snapshots {
  readonly #options: SnapshotsOptions;
  readonly #call: CallRegistry;

  constructor(options: SnapshotsOptions) {
    this.#options = options;
    this.#call = registryCaller(options.cluster);
  }

  /**
   * Takes a snapshot that contains everything acknowledged on any host before the call. `name`
   * defaults to the time in UTC. `origin` is set for a received snapshot, and `byFiller` if the
   * caller is filling the volume. Throws NOT_FOUND, EEXIST, EINVAL, ENAMETOOLONG, CONFLICT while
   * the volume is incomplete, and ENOSPC above LIMITS.snapshotsMax.
   */
  async create(
    volume: MeantVolume,
    name?: string,
    {
      origin,
      byFiller,
      signal,
    }: {
      readonly origin?: string;
      readonly byFiller?: boolean;
      readonly signal?: AbortSignal;
    } = {},
  ): Promise<Snapshot> {
    // This identifies the request across retries, among others for the same name.
    const timeNs = BigInt(Date.now()) * 1_000_000n + BigInt(randomInt(1_000_000));
    const header = {
      timeNs,
      ...(name !== undefined && { name }),
      ...(origin !== undefined && { origin }),
      ...(byFiller !== undefined && { byFiller }),
    };
    let meant = volume;
    return askAnew(async () => {
      const where = await this.#since(meant, signal);
      meant = { name: where.volume, number: where.number };
      const asked = { ...where, ...header };
      return (await this.#call('registry.snapshot-create', asked, signal)).snapshot;
    });
  }

  /**
   * Takes a snapshot of each volume, all at one instant or none, and returns them in the order of `volumes`. They have the same
   * `timeNs`. Writers pause meanwhile. Throws as {@link create}, and CONFLICT if the instant cannot be held, as when the host of a
   * block volume does not freeze it. After an outage, all volumes end up with the snapshot or none.
   */
  async createGroup(
    volumes: readonly MeantVolume[],
    name: string,
    { signal }: { readonly signal?: AbortSignal } = {},
  ): Promise<readonly Snapshot[]> {
    let meant = volumes;
    return askAnew(async () => {
      const members = await Promise.all(meant.map((volume) => this.#since(volume, signal)));
      meant = members.map(({ volume, number }) => ({ name: volume, number }));
      const request = { volumes: members, name };
      return (await this.#call('registry.snapshot-group', request, signal)).snapshots;
    });
  }

  /**
   * The generation that all tries of a change carry, so that a delayed one undoes no later change.
   */
  async #since(
    meant: MeantVolume,
    signal: AbortSignal | undefined,
  ): Promise<{ volume: string; number: VolumeNumber; since: number }> {
    const volume = ofVolume(meant);
    return { ...volume, ...(await this.#call('registry.snapshot-since', volume, signal)) };
  }

  /** All snapshots of a volume, oldest first. NOT_FOUND. */
  async list(volume: MeantVolume, signal?: AbortSignal): Promise<readonly Snapshot[]> {
    return (await this.#call('registry.snapshots', ofVolume(volume), signal)).snapshots;
  }

  /** Removes the snapshot that has the name now. Its clones keep what they show. NOT_FOUND. */
  async remove(meant: MeantVolume, name: string, signal?: AbortSignal): Promise<void> {
    // All tries carry the same numbers, so a late one cannot remove a new owner of these names.
    const given = nameAndNumber(meant);
    const volume = given.number === undefined ? await this.#record(given.name, signal) : given;
    const { generation } = named(await this.list(volume, signal), volume.name, name);
    await this.#call('registry.snapshot-remove', { ...ofVolume(volume), name, generation }, signal);
  }

  async #record(volume: string, signal: AbortSignal | undefined): Promise<VolumeRecord> {
    const record = await this.#options.volumes.get(volume, signal);
    if (record !== undefined) return record;
    throw new HoldfastError('NOT_FOUND', `there is no volume '${volume}'`);
  }

  /**
   * Rolls a volume back to a snapshot, and returns a new snapshot of its state before that. Its
   * open files become stale on every host. Throws NOT_FOUND, ENOSPC and EINVAL. Throws CONFLICT if
   * hosts have it attached (unless `force`), if it is being filled (unless `byFiller`), or if
   * another rollback comes first.
   */
  async rollBack(
    volume: MeantVolume,
    name: string,
    { force, byFiller = false }: { readonly force: boolean; readonly byFiller?: boolean },
    signal?: AbortSignal,
  ): Promise<Snapshot> {
    const timeNs = BigInt(Date.now()) * 1_000_000n + BigInt(randomInt(1_000_000));
    const header = { ...(await this.#since(volume, signal)), name, force, byFiller, timeNs };
    return (await this.#call('registry.snapshot-rollback', header, signal)).snapshot;
  }

  /**
   * What changed between two snapshots, or since `from` if `to` is absent, with paths. Finding the
   * inodes costs in proportion to the change, but their paths are searched in the whole tree until
   * all are found. An inode with several names gets one of them. Without `to`, concurrent changes
   * may be missed. Throws NOT_FOUND, and EINVAL if `to` is not the newer one.
   */
  async differences(
    volume: string,
    { from, to }: { readonly from: string; readonly to?: string },
    signal?: AbortSignal,
  ): Promise<readonly NamedDifference[]> {
    const record = await this.#record(volume, signal);
    if (record.policy.type === 'block')
      throw new HoldfastError(
        'ENOTSUP',
        `'${volume}' is a block volume, whose snapshots record changed blocks and not files; copy both out with 'holdfast snapshot cp', and compare them`,
      );
    const all = await this.list(volume, signal);
    const older = named(all, volume, from).generation;
    const newer = to === undefined ? undefined : named(all, volume, to).generation;
    if (newer !== undefined && newer <= older) {
      throw new HoldfastError(
        'EINVAL',
        `'${to}' is not newer than '${from}': name the older first`,
      );
    }
    const changes: InodeDifference[] = [];
    let after: string | undefined = '';
    while (after !== undefined) {
      const view = {
        view: 'difference',
        from: older,
        after,
        count: LIMITS.differencesMax,
      } as const;
      const page: ViewAnswers['difference'] = await this.#options.view(
        record,
        at(view, newer),
        signal,
      );
      changes.push(...page.changes);
      after = page.next;
    }
    const was = await this.#paths(record, older, inosOf(changes, 'created'), signal);
    const is = await this.#paths(record, newer, inosOf(changes, 'removed'), signal);
    return changes.map((change) => {
      const [pathBefore, pathAfter] = [was.get(change.ino), is.get(change.ino)];
      return {
        ...change,
        ...(pathBefore !== undefined && { pathBefore }),
        ...(pathAfter !== undefined && { pathAfter }),
      };
    });
  }

  /**
   * What changed between the snapshots of two generations, in pages and without paths. The cost is
   * in proportion to the change, unless the volume was rolled back in between. ESTALE if one of the
   * snapshots is gone. Without `to` it compares with the live volume, and may miss concurrent changes.
   */
  async *changes(
    volume: VolumeRecord,
    { from, to }: { readonly from: number; readonly to: number | undefined },
    signal?: AbortSignal,
  ): AsyncGenerator<readonly InodeDifference[]> {
    const count = LIMITS.differencesMax;
    for (let after: string | undefined = ''; after !== undefined;) {
      const view = {
        view: 'difference',
        from,
        after,
        count,
        ...(to !== undefined && { at: to }),
      } as const;
      const page: ViewAnswers['difference'] = await this.#options.view(volume, view, signal);
      yield page.changes;
      after = page.next;
    }
  }

  /** Ranges of a file that may differ between the snapshots of two generations, ascending. ESTALE. */
  async changedRanges(
    volume: VolumeRecord,
    ino: InodeNumber,
    { from, to }: { readonly from: number; readonly to: number },
    signal?: AbortSignal,
  ): Promise<readonly { readonly offset: number; readonly length: number }[]> {
    const ranges: { readonly offset: number; readonly length: number }[] = [];
    for (let offset: number | undefined = 0; offset !== undefined;) {
      const count = LIMITS.differencesMax;
      const view = { view: 'changed-ranges', ino, from, offset, count, at: to } as const;
      const page: ViewAnswers['changed-ranges'] = await this.#options.view(volume, view, signal);
      ranges.push(...page.ranges);
      offset = page.next;
    }
    return ranges;
  }

  /** How many clones and rollbacks the snapshot of a generation is based on. ESTALE. */
  async depthAt(volume: VolumeRecord, generation: number, signal?: AbortSignal): Promise<number> {
    const view = at({ view: 'generation' }, generation);
    return (await this.#options.view(volume, view, signal)).depth;
  }

  /** The parent of a directory in the snapshot of a generation. ESTALE, ENOTDIR. */
  async parentAt(
    volume: VolumeRecord,
    ino: InodeNumber,
    generation: number,
    signal?: AbortSignal,
  ): Promise<InodeNumber> {
    const view = { view: 'parent', ino, at: generation } as const;
    return (await this.#options.view(volume, view, signal)).parent;
  }

  /** A path of each of these inodes, as of a generation or now. */
  async #paths(
    volume: VolumeRecord,
    generation: number | undefined,
    wanted: Set<InodeNumber>,
    signal: AbortSignal | undefined,
  ): Promise<Map<InodeNumber, string>> {
    const paths = new Map<InodeNumber, string>();
    const found = (ino: InodeNumber, path: string): void => {
      if (wanted.delete(ino)) paths.set(ino, path);
    };
    found(ROOT_INODE, '');
    const directories = [{ ino: ROOT_INODE, path: '' }];
    for (let next = directories.pop(); next !== undefined; next = directories.pop()) {
      const { ino, path } = next;
      let [after, isEnd] = [0, false];
      while (!isEnd && wanted.size > 0) {
        const view = {
          view: 'read-directory',
          ino,
          after,
          count: LIMITS.directoryEntriesMax,
        } as const;
        const page = await this.#options.view(volume, at(view, generation), signal);
        for (const { name, attributes } of page.entries) {
          const here = path === '' ? name : `${path}/${name}`;
          found(attributes.ino, here);
          if (attributes.kind === 'directory')
            directories.push({ ino: attributes.ino, path: here });
        }
        after = page.entries.at(-1)?.cookie ?? after;
        isEnd = page.end || page.entries.length === 0;
      }
      if (wanted.size === 0) break;
    }
    return paths;
  }
}

function ofVolume(meant: MeantVolume): { volume: string; number?: number } {
  const { name, ...number } = nameAndNumber(meant);
  return { volume: name, ...number };
}

function at<V extends View>(view: V, generation: number | undefined): V {
  return generation === undefined ? view : { ...view, at: generation };
}

function inosOf(
  changes: readonly InodeDifference[],
  without: InodeDifference['kind'],
): Set<InodeNumber> {
  return new Set(changes.filter(({ kind }) => kind !== without).map(({ ino }) => ino));
}

function named(all: readonly Snapshot[], volume: string, name: string): Snapshot {
  const found = all.find((snapshot) => snapshot.name === name);
  if (found !== undefined) return found;
  throw new HoldfastError(
    'NOT_FOUND',
    `volume '${volume}' has no snapshot '${name}'; see 'holdfast snapshot ls ${volume}'`,
  );
}
