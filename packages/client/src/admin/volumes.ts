/** Creates, lists and removes volumes, and notes which hosts use them. */

import { randomUUID } from 'node:crypto';
import type { RegistryRequest } from '@holdfast/api/client';
import type { VolumePage } from '@holdfast/api/shapes/volume';
import type { Database } from '@holdfast/protocol';
import {
  askAnew,
  type BackupSource,
  HoldfastError,
  type ImageNews,
  type ImageReport,
  LIMITS,
  lastRemovedFirst,
  type MeantVolume,
  nameAndNumber,
  type RemovedVolume,
  type VolumeNumber,
  type VolumePolicy,
  type VolumeRecord,
} from '@holdfast/protocol';
import { interruptible } from '@holdfast/runtime';
import type { Cluster } from '../cluster/cluster.ts';
import { type CallRegistry, registryCaller } from './registry-calls.ts';

/**
 * Milliseconds after which a policy in use is refreshed, early enough that a writer never waits.
 */
const POLICY_RENEW_MS = LIMITS.policyKnownMs / 2;
/** Milliseconds to wait for that refresh. */
const POLICY_WAIT_MS = 2_000;

/** The cluster's volumes: list, create, remove, and who has them attached. */
export class Volumes {
  readonly #call: CallRegistry;
  readonly #byName = new Map<string, VolumeRecord>();
  readonly #byNumber = new Map<VolumeNumber, VolumeRecord>();
  /** When each volume's last finished policy query began, and the queries in flight. */
  readonly #policyAskedMs = new Map<VolumeNumber, number>();
  readonly #policyAsking = new Map<VolumeNumber, Promise<VolumePolicy>>();
  /** Identifies this process in its numbered attempts to attach. */
  readonly #by = randomUUID();
  #attempts = 0;
  /** The listing that all misses share. After a restart, every volume with an open file misses. */
  #listing: Promise<unknown> | undefined;

  constructor(cluster: Pick<Cluster, 'callLeader'>) {
    this.#call = registryCaller(cluster);
  }

  /** All volumes, linearizable for each page of 1,024. Volumes being removed are left out. */
  async list(signal?: AbortSignal): Promise<readonly VolumeRecord[]> {
    const volumes = await this.#allPages('registry.volumes', signal);
    this.#byName.clear();
    this.#byNumber.clear();
    for (const volume of volumes) this.#remember(volume);
    const ready = volumes.filter((volume) => volume.state === 'ready');
    // A name may have gone to another volume between two pages.
    return [...new Map(ready.map((volume) => [volume.name, volume])).values()];
  }

  /** All volumes of a shard, including trashed ones, which may come back while files are open. */
  async numbersIn(shard: VolumeRecord['shard']): Promise<VolumeNumber[]> {
    // Read the trash before and after, in case a volume goes in or comes out meanwhile.
    const before = await this.trash();
    await this.list();
    const all = [...before, ...this.#byNumber.values(), ...(await this.trash())];
    return [...new Set(all.filter((one) => one.shard === shard).map(({ number }) => number))];
  }

  /** The cached volumes, for callers that must not wait. */
  known(): readonly VolumeRecord[] {
    return [...this.#byName.values()].filter((volume) => volume.state === 'ready');
  }

  /** One volume, linearizable; undefined when there is none of that name. */
  async get(name: string, signal?: AbortSignal): Promise<VolumeRecord | undefined> {
    const { volume } = await this.#call('registry.volume', { name }, signal);
    if (volume === undefined || volume.state !== 'ready') {
      this.#forget(name);
      return undefined;
    }
    this.#remember(volume);
    return volume;
  }

  /**
   * Creates a volume. Succeeds if it exists with the same policy; CONFLICT if the policy differs.
   */
  async create(
    name: string,
    policy: Partial<VolumePolicy> = {},
    signal?: AbortSignal,
  ): Promise<VolumeRecord> {
    return this.#make({ name, policy }, signal);
  }

  /**
   * Creates a volume at once as a copy-on-write clone of `from`, which is VOLUME@SNAPSHOT. It gets
   * VOLUME's policy, overridden by `policy`. Succeeds if that clone exists already. Throws
   * NOT_FOUND, CONFLICT, and BAD_REQUEST for an owner or mode, which
   * the clone inherits.
   */
  async clone(
    name: string,
    from: string,
    policy: Partial<VolumePolicy> = {},
    signal?: AbortSignal,
  ): Promise<VolumeRecord> {
    return this.#make({ name, policy, from }, signal);
  }

  /**
   * Creates a volume to be filled from a backup. Nobody can attach it until that is done. With
   * `withPolicy` it gets the backup's policy, overridden by `policy`. Succeeds if that volume
   * exists already, and restarts a failed restore. Throws NOT_FOUND and CONFLICT.
   */
  async createRestored(
    name: string,
    restore: { readonly source: BackupSource; readonly withPolicy: boolean },
    policy: Partial<VolumePolicy> = {},
    signal?: AbortSignal,
  ): Promise<VolumeRecord> {
    return this.#make({ name, policy, restore }, signal);
  }

  /** Creates a volume in the place of a lost cluster's, as {@link create} or {@link createRestored}. `rebuilt` needs feature level 4. */
  async createRebuilt(
    request: Pick<
      RegistryRequest<'registry.volume-create'>,
      'name' | 'policy' | 'restore' | 'rebuilt'
    >,
    signal?: AbortSignal,
  ): Promise<VolumeRecord> {
    return this.#make(request, signal);
  }

  async #make(
    header: RegistryRequest<'registry.volume-create'>,
    signal: AbortSignal | undefined,
  ): Promise<VolumeRecord> {
    const { volume } = await askAnew(async () => {
      const asked = { ...header, since: await this.#revision(signal) };
      return this.#call('registry.volume-create', asked, signal);
    });
    this.#remember(volume);
    return volume;
  }

  /**
   * The revision that all tries of a change carry, so that a delayed one undoes no later change.
   */
  async #revision(signal: AbortSignal | undefined): Promise<number> {
    return (await this.#call('registry.revision', {}, signal)).revision;
  }

  /**
   * Removes a volume, which must be empty without `force`. Returns until when it can be brought
   * back. `forGood` skips the trash, which suits a volume that was only just created. Throws
   * NOT_FOUND, ENOTEMPTY, and CONFLICT while any host has it attached.
   */
  async remove(
    volume: MeantVolume,
    { force, forGood = false }: { readonly force: boolean; readonly forGood?: boolean },
    signal?: AbortSignal,
  ): Promise<RemovedVolume> {
    const since = await this.#revision(signal);
    // All tries carry the same header, so a late one cannot remove a new volume of that name.
    const header = { ...nameAndNumber(volume), force, forGood, request: randomUUID(), since };
    const removed = await this.#call('registry.volume-remove', header, signal);
    this.#forget(header.name);
    return removed;
  }

  /** Removed volumes that can be brought back, most recently removed first. */
  async trash(signal?: AbortSignal): Promise<readonly VolumeRecord[]> {
    const volumes = await this.#allPages('registry.trash', signal);
    return volumes.sort(lastRemovedFirst);
  }

  /**
   * Records that a host's container engine uses the volume, so that no other host removes it.
   * Returns a number for {@link detach}. From then on, this process's earlier tries for that volume
   * have no effect.
   */
  async attach(name: string, host: string, signal?: AbortSignal): Promise<number> {
    const answer = await this.#call(
      'registry.volume-attach',
      () => ({ name, host, attempt: { by: this.#by, count: ++this.#attempts } }),
      signal,
    );
    return answer.use;
  }

  /**
   * Ends the use that `attach` returned, unless that host has attached the volume again since.
   * Returns the volume's current record.
   */
  async detach(
    name: string,
    { host, use }: { readonly host: string; readonly use: number },
    signal?: AbortSignal,
  ): Promise<VolumeRecord> {
    const header = { name, host, use };
    const answer = await this.#call('registry.volume-detach', header, signal);
    return answer.volume;
  }

  /**
   * Records that a database's files were recognized in the volume, and returns its current record.
   * The volume gets access 'single' unless somebody has chosen its access. `runsOn` is the host of
   * the database server, which keeps the volume. Without it, a volume that several hosts have
   * attached keeps its access. NOT_FOUND.
   */
  async noteDatabase(
    name: string,
    database: Database,
    { signal, ...where }: { runsOn?: string; signal?: AbortSignal | undefined } = {},
  ): Promise<VolumeRecord> {
    const { volume } = await this.#call(
      'registry.database-note',
      { name, database, ...where },
      signal,
    );
    this.#remember(volume);
    return volume;
  }

  /** Reports the block volumes that this host has mounted, and waits up to 4 s for what it is to do with them. */
  async pollImages(report: ImageReport, signal: AbortSignal): Promise<ImageNews> {
    return this.#call('registry.images-poll', report, signal, { isLongPoll: true });
  }

  /**
   * The record by name, from memory if known. If its shard says that it is gone, call
   * {@link forget}.
   */
  async byName(name: string, signal?: AbortSignal): Promise<VolumeRecord> {
    const volume = this.#byName.get(name) ?? (await this.get(name, signal));
    if (volume === undefined) throw new HoldfastError('ENOENT', `no volume '${name}'`);
    return volume;
  }

  /** The record by number, only from memory. */
  knownByNumber(number: VolumeNumber): VolumeRecord | undefined {
    return this.#byNumber.get(number);
  }

  /** The record by number, from memory when known. Throws ESTALE when there is none. */
  async byNumber(number: VolumeNumber, signal?: AbortSignal): Promise<VolumeRecord> {
    const known = this.#byNumber.get(number);
    if (known !== undefined) return known;
    // A listing in flight may have begun before the volume was created.
    if (this.#listing !== undefined) await interruptible(this.#listing, signal);
    if (!this.#byNumber.has(number)) {
      this.#listing ??= this.list().finally(() => {
        this.#listing = undefined;
      });
      await interruptible(this.#listing, signal);
    }
    const volume = this.#byNumber.get(number);
    if (volume === undefined)
      throw new HoldfastError('ESTALE', `volume number ${number} no longer exists`);
    return volume;
  }

  /** Like {@link byNumber}, but also finds a trashed volume, whose locks must still be released. */
  async evenInTrash(number: VolumeNumber): Promise<VolumeRecord> {
    try {
      return await this.byNumber(number);
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'ESTALE') throw error;
      const removed = (await this.trash()).find((volume) => volume.number === number);
      // It may have come back between the two queries.
      return removed ?? this.byNumber(number);
    }
  }

  /**
   * A volume's policy, at most LIMITS.policyKnownMs old. In an outage of the system shard it is the
   * last known one, since writes do not otherwise need that shard. ESTALE if the volume is gone.
   */
  async policyOf(number: VolumeNumber): Promise<VolumePolicy> {
    return this.recentPolicy(number) ?? this.#renewPolicy(await this.byNumber(number));
  }

  /** As {@link policyOf}; undefined when that would wait. */
  recentPolicy(number: VolumeNumber): VolumePolicy | undefined {
    const known = this.#byNumber.get(number);
    if (known === undefined) return undefined;
    const ageMs = performance.now() - (this.#policyAskedMs.get(number) ?? Number.NEGATIVE_INFINITY);
    // Refresh in the background for later writes. This never rejects.
    if (ageMs >= POLICY_RENEW_MS) void this.#renewPolicy(known);
    return ageMs < LIMITS.policyKnownMs ? known.policy : undefined;
  }

  #renewPolicy(known: VolumeRecord): Promise<VolumePolicy> {
    const { number } = known;
    const ask = async (): Promise<VolumePolicy> => {
      const askedMs = performance.now();
      const signal = AbortSignal.timeout(POLICY_WAIT_MS);
      const present = await this.getAgain(known, signal).catch(() => undefined);
      this.#policyAsking.delete(number);
      // Do this even without a reply, or each write would wait during an outage.
      if (this.#byNumber.has(number)) this.#policyAskedMs.set(number, askedMs);
      return (present ?? known).policy;
    };
    const asking = this.#policyAsking.get(number) ?? ask();
    this.#policyAsking.set(number, asking);
    return asking;
  }

  /** The present record of a volume, which may have come out of the trash under another name. Undefined when it was removed. */
  async getAgain(
    { name, number }: VolumeRecord,
    signal?: AbortSignal,
  ): Promise<VolumeRecord | undefined> {
    const named = await this.get(name, signal);
    if (named?.number === number) return named;
    return (await this.list(signal)).find((volume) => volume.number === number);
  }

  /** Drops what is remembered of a volume, so that the next use asks. */
  forget(volume: VolumeRecord): void {
    this.#forget(volume.name);
  }

  #remember(volume: VolumeRecord): void {
    this.#byName.set(volume.name, volume);
    this.#byNumber.set(volume.number, volume);
  }

  #forget(name: string): void {
    const volume = this.#byName.get(name);
    this.#byName.delete(name);
    // It may be known under another name by now.
    if (volume === undefined || this.#byNumber.get(volume.number)?.name !== name) return;
    this.#byNumber.delete(volume.number);
    this.#policyAskedMs.delete(volume.number);
  }

  async #allPages(
    method: 'registry.volumes' | 'registry.trash',
    signal: AbortSignal | undefined,
  ): Promise<VolumeRecord[]> {
    const all: VolumeRecord[] = [];
    for (let after: number | undefined = 0; after !== undefined;) {
      const page: VolumePage = await this.#call(method, { after }, signal);
      all.push(...page.volumes);
      after = page.next;
    }
    return all;
  }
}
