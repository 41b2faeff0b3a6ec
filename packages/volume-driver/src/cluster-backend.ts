/** Asks the cluster for what the driver needs. */
import { ClusterUses } from '@holdfast/attachment';
import type { ClusterClient } from '@holdfast/client';
import { staleFilesText } from '@holdfast/fuse-mount/stale-files';
import {
  type BackupSource,
  backupSourceText,
  type Database,
  databaseAdvice,
  type PopulateClaim,
  type RemovedVolume,
  restoreText,
  type VolumeNumber,
  type VolumePolicy,
  type VolumeRecord,
  type VolumeRestore,
  valueText,
  whyMarked,
} from '@holdfast/protocol';
import type { IncompleteVolume, VolumeBackend, VolumeInfo } from './backend.ts';

/** Starts the filling of a volume from its backup on this host, unless that is under way. */
export interface FillStarter {
  start(volume: string): void;
}

/** The volume driver's view of the cluster, over the client library. */
export class ClusterBackend extends ClusterUses implements VolumeBackend {
  readonly #client: ClusterClient;
  readonly #fills: FillStarter;
  readonly #staleFiles: () => (volume: VolumeNumber) => number;

  /** `staleFiles`: reads how many files of each volume programs of this host have open that are stale. */
  constructor(
    client: ClusterClient,
    fills: FillStarter,
    staleFiles: () => (volume: VolumeNumber) => number,
  ) {
    super(client);
    this.#client = client;
    this.#fills = fills;
    this.#staleFiles = staleFiles;
  }

  async list(signal?: AbortSignal): Promise<readonly VolumeInfo[]> {
    const volumes = await this.#client.volumes.list(signal);
    const staleFiles = this.#staleFiles();
    return volumes.map((volume) => this.#describe(volume, staleFiles));
  }

  async get(name: string, signal?: AbortSignal): Promise<VolumeInfo | undefined> {
    const volume = await this.#client.volumes.get(name, signal);
    return volume === undefined ? undefined : this.#describe(volume);
  }

  #describe(volume: VolumeRecord, staleFiles = this.#staleFiles()): VolumeInfo {
    const files = staleFiles(volume.number);
    const info = describe(volume);
    if (files === 0) return info;
    return { ...info, status: { ...info.status, void: staleFilesText(files) } };
  }

  async create(name: string, policy: Partial<VolumePolicy>, signal?: AbortSignal): Promise<void> {
    await this.#client.volumes.create(name, policy, signal);
  }

  async clone(
    name: string,
    from: string,
    policy: Partial<VolumePolicy>,
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#client.volumes.clone(name, from, policy, signal);
  }

  async restore(
    name: string,
    source: BackupSource,
    policy: Partial<VolumePolicy>,
    signal?: AbortSignal,
  ): Promise<void> {
    const restore = { source, withPolicy: source.host === undefined };
    await this.#client.volumes.createRestored(name, restore, policy, signal);
  }

  fill(name: string): void {
    this.#fills.start(name);
  }

  async remove(name: string, signal?: AbortSignal): Promise<RemovedVolume> {
    return this.#client.volumes.remove(name, { force: true }, signal);
  }

  async removedAt(name: string, signal?: AbortSignal): Promise<string | undefined> {
    const trash = await this.#client.volumes.trash(signal);
    return trash.find((volume) => volume.name === name)?.trash?.removedAt;
  }

  async noteDatabase(name: string, database: Database, signal?: AbortSignal): Promise<VolumeInfo> {
    return this.#describe(await this.#client.volumes.noteDatabase(name, database, { signal }));
  }

  notesProjects(): boolean {
    return this.#client.cluster.level >= 4;
  }

  async noteProjects(
    name: string,
    projects: readonly string[],
    signal?: AbortSignal,
  ): Promise<void> {
    await this.#client.call('registry.projects-note', { name, projects }, signal);
  }

  async claimPopulate(
    name: string,
    claim: Pick<PopulateClaim, 'host' | 'token'>,
    signal?: AbortSignal,
  ): Promise<boolean> {
    return (await this.#client.call('registry.populate-claim', { name, ...claim }, signal))
      .isGranted;
  }

  async releasePopulate(name: string, token: string, signal?: AbortSignal): Promise<void> {
    await this.#client.call('registry.populate-release', { name, token }, signal);
  }

  missingPeers(isPatient: boolean): Promise<string | undefined> {
    return this.#client.missingPeers(isPatient);
  }
}

function incompleteBy(restore: VolumeRestore): IncompleteVolume {
  const { state, claim, source, trouble } = restore;
  const on = claim === undefined ? '' : ` on ${claim.host}`;
  const why = trouble === undefined ? '' : `: ${trouble}`;
  return {
    text: `${restoreText(restore)} from ${backupSourceText(source)}${on}${why}`,
    hasFailed: state === 'failed',
    isClaimed: claim !== undefined && Date.parse(claim.until) > Date.now(),
  };
}

function describe(volume: VolumeRecord): VolumeInfo {
  const { policy, restore, database, populating, projects } = volume;
  const isComplete = restore === undefined || restore.state === 'done';
  const refusal = whyMarked(volume);
  return {
    name: volume.name,
    createdAt: volume.createdAt,
    status: {
      shard: volume.shard,
      ...policy,
      mode: valueText('mode', policy.mode),
      ...(database !== undefined && {
        database,
        advice: databaseAdvice(volume.name, database, policy.access === 'single'),
      }),
      access: policy.access ?? 'many',
      ...(policy.snapshotSchedule !== undefined && {
        lastSnapshot: volume.snapshotRuns?.made ?? '',
      }),
      ...(policy.backupRepository !== undefined && { lastBackup: volume.lastBackup?.at ?? '' }),
      attachedTo: volume.attachedTo,
      ...(volume.from !== undefined && {
        from: `${volume.from.volumeName}@${volume.from.snapshot}`,
      }),
      ...(restore !== undefined && {
        madeFrom: backupSourceText(restore.source),
        ...(isComplete ? {} : { state: restoreText(restore) }),
        ...(restore.trouble !== undefined && { trouble: restore.trouble }),
      }),
      ...(refusal !== undefined && { state: 'incomplete', trouble: refusal }),
    },
    ...(refusal !== undefined && { refusal }),
    ...(isComplete ? {} : { incomplete: incompleteBy(restore) }),
    ...(/^[0-9a-f]{64}$/.test(restore?.source.backup ?? '') && { isRebuilt: true }),
    ...(policy.access === undefined && { isAccessUnset: true }),
    ...(populating !== undefined && { populating }),
    ...(projects !== undefined && { projects }),
    inUseBy: volume.attachedTo,
  };
}
