import type { ClusterMap } from '@holdfast/protocol';

/** The name of this incarnation's mark in the bucket. Hosts that were recovered apart have the same number, but not the same time. */
export function markOf(map: ClusterMap | undefined): string {
  const recovery = map?.recovery;
  return recovery === undefined ? '0' : `${recovery.incarnation}-${Date.parse(recovery.at)}`;
}
