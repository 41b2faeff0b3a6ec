/** The cluster as the volume driver needs it. Tests have one in memory. */
import type { UsesInCluster } from '@holdfast/attachment';
import type {
  BackupSource,
  Database,
  PopulateClaim,
  RemovedVolume,
  VolumePolicy,
} from '@holdfast/protocol';

/** A volume as the driver shows it. */
export interface VolumeInfo {
  readonly name: string;
  /** ISO 8601. */
  readonly createdAt: string;
  /** Facts for `docker volume inspect`: size, replicas, health. JSON values only. */
  readonly status: Readonly<Record<string, unknown>>;
  /** Names of the hosts whose engine has it attached. */
  readonly inUseBy: readonly string[];
  /** Of a volume that is made from a backup and is not complete: nobody can attach it. */
  readonly incomplete?: IncompleteVolume;
  /** Why no container may start on it, and what to do: see IncompleteMark. */
  readonly refusal?: string;
  /** It was made from a backup by its whole id, as a rebuild does. A stack still names how it was first made. */
  readonly isRebuilt?: true;
  /** Nobody has chosen how many hosts may use it, and no database has decided that yet. */
  readonly isAccessUnset?: true;
  /** Present while an engine may be copying the files of an image into it. */
  readonly populating?: PopulateClaim;
  /** The Compose projects and Swarm stacks that the cluster knows to use it. */
  readonly projects?: readonly string[];
}

/** How far the filling of a volume is. */
export interface IncompleteVolume {
  /** For people: progress, source, trouble. */
  readonly text: string;
  readonly hasFailed: boolean;
  /** Whether a process that lives is at it. */
  readonly isClaimed: boolean;
}

/**
 * The cluster as the driver needs it. Every method gives up when `signal` fires; what it had begun
 * may still happen, so all of them must be safe to repeat. Errors are HoldfastErrors; those of kind
 * `outage` mean that the cluster could not be asked.
 */
export interface VolumeBackend extends UsesInCluster {
  list(signal?: AbortSignal): Promise<readonly VolumeInfo[]>;
  /** undefined: the cluster says that there is none of that name. */
  get(name: string, signal?: AbortSignal): Promise<VolumeInfo | undefined>;
  /** Success when it exists with this policy; CONFLICT when it exists with another one. */
  create(name: string, policy: Partial<VolumePolicy>, signal?: AbortSignal): Promise<void>;
  /** As a clone of VOLUME@SNAPSHOT; else as {@link create}. NOT_FOUND without such a snapshot. */
  clone(
    name: string,
    from: string,
    policy: Partial<VolumePolicy>,
    signal?: AbortSignal,
  ): Promise<void>;
  /**
   * Makes a volume that is to be filled from a backup, or with a local Docker volume; else as
   * {@link create}. One that could not be filled is to be filled again.
   */
  restore(
    name: string,
    from: BackupSource,
    policy: Partial<VolumePolicy>,
    signal?: AbortSignal,
  ): Promise<void>;
  /** Has this host go on filling a volume; returns at once. {@link get} tells what comes of it. */
  fill(name: string): void;
  /** With all its data. CONFLICT while a host has it attached; NOT_FOUND or ENOENT when unknown. */
  remove(name: string, signal?: AbortSignal): Promise<RemovedVolume>;
  /** When the last volume of that name was removed (ISO 8601) that can be brought back; undefined: there is none. */
  removedAt(name: string, signal?: AbortSignal): Promise<string | undefined>;
  /**
   * Gives access 'single' to a volume whose access is unset, unless several hosts have it attached. A host that has it attached
   * keeps it. Answers the volume as it is then, with `advice` in its status.
   */
  noteDatabase(name: string, database: Database, signal?: AbortSignal): Promise<VolumeInfo>;
  /** Whether the cluster's feature level allows {@link noteProjects}. */
  notesProjects(): boolean;
  /** Adds to the projects that use a volume. NOT_FOUND. */
  noteProjects(name: string, projects: readonly string[], signal?: AbortSignal): Promise<void>;
  /** Takes or renews the claim to populate the volume from an image. False: another token has it. */
  claimPopulate(
    name: string,
    claim: Pick<PopulateClaim, 'host' | 'token'>,
    signal?: AbortSignal,
  ): Promise<boolean>;
  /** Ends that claim; success when it has ended already. */
  releasePopulate(name: string, token: string, signal?: AbortSignal): Promise<void>;
  /**
   * Which hosts are missing for any decision, for people; undefined when enough of them answer. Takes seconds, and more
   * when it `isPatient` with hosts that are there but slow. UNREACHABLE: none has ever answered.
   */
  missingPeers(isPatient: boolean): Promise<string | undefined>;
}
