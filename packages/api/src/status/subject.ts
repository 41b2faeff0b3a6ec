/** Says what a reason of the status, or a piece of work, is about. */

/** The kinds of {@link Subject}. */
export const SUBJECT_KINDS = ['cluster', 'host', 'shard', 'volume', 'repository'] as const;

/** A thing that commands and pages know by name. */
export interface Subject {
  readonly kind: (typeof SUBJECT_KINDS)[number];
  /** The number of a shard; absent for the cluster. */
  readonly name?: string;
}

export const CLUSTER: Subject = { kind: 'cluster' };

export const hostNamed = (name: string): Subject => ({ kind: 'host', name });
export const volumeNamed = (name: string): Subject => ({ kind: 'volume', name });
export const repositoryNamed = (name: string): Subject => ({ kind: 'repository', name });
export const shardNumbered = (shard: number): Subject => ({ kind: 'shard', name: String(shard) });
