/** A replica's number: a positive safe integer, unique in the cluster, never used again for another. */
export type ReplicaId = number;

/** Raft's logical clock: 0 before the first election. */
export type Term = number;

/** Position in the log, from 1; 0 is the empty log's end. */
export type LogIndex = number;
/** Names an entry, or where a log ends. */
export interface LogPlace {
  readonly index: LogIndex;
  readonly term: Term;
}
