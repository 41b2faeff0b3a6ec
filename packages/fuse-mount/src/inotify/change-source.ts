import type { ViewAnswers, VolumeNumber, WatchView } from '@holdfast/protocol';

/** Where a mount learns what other hosts have changed. Both throw outages, and ESTALE or ENOENT for a volume that is gone. */
export interface ChangeSource {
  /** See ClusterClient.watch. */
  readonly ask: <V extends WatchView>(
    volume: VolumeNumber,
    view: V,
  ) => Promise<ViewAnswers[V['view']]>;
  readonly nameOf: (volume: VolumeNumber) => Promise<string>;
}
