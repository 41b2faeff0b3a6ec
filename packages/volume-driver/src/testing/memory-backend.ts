import type { AttachedVolume } from '@holdfast/attachment';
import {
  type BackupSource,
  backupSourceText,
  type Database,
  DEFAULT_POLICY,
  databaseAdvice,
  HoldfastError,
  type PopulateClaim,
  type RemovedVolume,
  type VolumeNumber,
  type VolumePolicy,
} from '@holdfast/protocol';
import type { IncompleteVolume, VolumeBackend, VolumeInfo } from '../backend.ts';

interface Volume {
  readonly policy: Partial<VolumePolicy>;
  readonly from?: string;
  /** The test says how far it is. */
  incomplete?: IncompleteVolume | undefined;
  refusal?: string | undefined;
  /** One host at a time may use it, and this one does; a host that has died is silent. */
  usedBy?: { readonly host: string; readonly isSilent: boolean } | undefined;
  readonly users: Set<string>;
  /** With it, the volume counts as one for one host at a time. */
  database?: Database;
  projects?: readonly string[];
  populating?: PopulateClaim | undefined;
}

/** A cluster in memory that keeps the contract of {@link VolumeBackend}; shared by several hosts. */
export class MemoryBackend implements VolumeBackend {
  readonly volumes = new Map<string, Volume>();
  /** What every call does while set: fail as in an outage, or never answer. */
  trouble: 'none' | 'outage' | 'silence' = 'none';
  readonly #removed = new Set<string>();
  /** Calls by name, in order. */
  readonly calls: string[] = [];

  async list(): Promise<readonly VolumeInfo[]> {
    await this.#enter('list');
    return [...this.volumes.keys()]
      .map((name) => this.#info(name))
      .filter((info) => info !== undefined);
  }

  async get(name: string): Promise<VolumeInfo | undefined> {
    await this.#enter(`get ${name}`);
    return this.#info(name);
  }

  async create(name: string, policy: Partial<VolumePolicy>): Promise<void> {
    await this.#enter(`create ${name}`);
    const known = this.volumes.get(name);
    if (known !== undefined && JSON.stringify(known.policy) !== JSON.stringify(policy)) {
      throw new HoldfastError('CONFLICT', `volume '${name}' exists with another policy`);
    }
    if (known === undefined) this.volumes.set(name, { policy, users: new Set() });
  }

  notesProjects(): boolean {
    return true;
  }

  async noteProjects(name: string, projects: readonly string[]): Promise<void> {
    await this.#enter(`projects ${name} ${projects.join()}`);
    const volume = this.volumes.get(name);
    if (volume === undefined) throw new HoldfastError('NOT_FOUND');
    volume.projects = [...new Set([...(volume.projects ?? []), ...projects])];
  }

  async clone(name: string, from: string, policy: Partial<VolumePolicy>): Promise<void> {
    await this.#enter(`clone ${name} ${from}`);
    const known = this.volumes.get(name);
    if (known !== undefined && known.from !== from) {
      throw new HoldfastError('CONFLICT', `volume '${name}' exists with another origin`);
    }
    if (known === undefined) this.volumes.set(name, { policy, from, users: new Set() });
  }

  async restore(name: string, source: BackupSource, policy: Partial<VolumePolicy>): Promise<void> {
    const from = backupSourceText(source);
    await this.#enter(`restore ${name} ${from}`);
    const incomplete = { text: 'restoring, 0 %', hasFailed: false, isClaimed: false };
    this.volumes.set(name, { policy, from, users: new Set(), incomplete });
  }

  /** What {@link missingPeers} says. */
  missing: string | undefined;

  async missingPeers(): Promise<string | undefined> {
    return this.missing;
  }

  fill(name: string): void {
    this.calls.push(`fill ${name}`);
  }

  async remove(name: string): Promise<RemovedVolume> {
    await this.#enter(`remove ${name}`);
    if (this.#volume(name).users.size > 0) throw new HoldfastError('CONFLICT', 'attached');
    this.volumes.delete(name);
    this.#removed.add(name);
    return { snapshots: 2, until: '2026-01-08T00:00:00.000Z' };
  }

  async removedAt(name: string): Promise<string | undefined> {
    return this.#removed.has(name) ? '2026-01-01T00:00:00.000Z' : undefined;
  }

  async attach(name: string, host: string): Promise<AttachedVolume> {
    await this.#enter(`attach ${name}`);
    const { incomplete, users, usedBy } = this.#volume(name);
    if (usedBy !== undefined)
      throw new HoldfastError('EBUSY', `'${name}' is in use on ${usedBy.host}`, {
        detail: { usedBy: usedBy.host, isSilent: usedBy.isSilent },
      });
    if (incomplete !== undefined)
      throw new HoldfastError('CONFLICT', 'not complete', { detail: { restoring: true } });
    users.add(host);
    return { number: this.#numberOf(name), policy: DEFAULT_POLICY };
  }

  async records(): ReturnType<VolumeBackend['records']> {
    return (await this.list()).map(({ name, inUseBy }) => {
      return { name, number: this.#numberOf(name), attachedTo: inUseBy };
    });
  }

  #numberOf(name: string): VolumeNumber {
    return ([...this.volumes.keys()].indexOf(name) + 1) as VolumeNumber;
  }

  async detach(name: string, host: string): Promise<void> {
    await this.#enter(`detach ${name}`);
    this.#volume(name).users.delete(host);
  }

  /** It has no block volumes. */
  pollImages(): Promise<never> {
    return Promise.reject(new HoldfastError('ENOTSUP'));
  }

  isInDoubt(): boolean {
    return false;
  }

  async noteDatabase(name: string, database: Database): Promise<VolumeInfo> {
    await this.#enter(`database ${name}`);
    const volume = this.#volume(name);
    volume.database = database;
    return describe(name, volume);
  }

  async claimPopulate(name: string, claim: Omit<PopulateClaim, 'heartbeats'>): Promise<boolean> {
    await this.#enter(`claim ${name}`);
    const volume = this.#volume(name);
    const { token = claim.token, heartbeats = 0 } = volume.populating ?? {};
    if (token === claim.token) volume.populating = { ...claim, heartbeats: heartbeats + 1 };
    return token === claim.token;
  }

  async releasePopulate(name: string, token: string): Promise<void> {
    await this.#enter(`release ${name}`);
    const volume = this.volumes.get(name);
    if (volume?.populating?.token === token) volume.populating = undefined;
  }

  async #enter(call: string): Promise<void> {
    this.calls.push(call);
    if (this.trouble === 'outage') throw new HoldfastError('NO_QUORUM');
    if (this.trouble === 'silence') await new Promise(() => {});
  }

  #volume(name: string): Volume {
    const volume = this.volumes.get(name);
    if (volume === undefined) throw new HoldfastError('NOT_FOUND', `no volume '${name}'`);
    return volume;
  }

  #info(name: string): VolumeInfo | undefined {
    const volume = this.volumes.get(name);
    return volume === undefined ? undefined : describe(name, volume);
  }
}

function describe(name: string, volume: Volume): VolumeInfo {
  const { policy, incomplete, users, database, populating, refusal, projects } = volume;
  const advice = database === undefined ? {} : { advice: databaseAdvice(name, database, true) };
  return {
    name,
    createdAt: '2026-01-01T00:00:00.000Z',
    status: { replicas: 3, ...advice },
    inUseBy: [...users],
    ...(incomplete !== undefined && { incomplete }),
    ...(refusal !== undefined && { refusal }),
    ...(populating !== undefined && { populating }),
    ...(projects !== undefined && { projects }),
    ...((policy.access ?? database) === undefined && { isAccessUnset: true }),
  };
}
