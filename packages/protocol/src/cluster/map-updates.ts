/**
 * Sends a newer map without the partitions that the receiver has already. They are nearly all of its bytes, and while data
 * moves, every host fetches a new map each second.
 */
import { HoldfastError } from '../errors/errors.ts';
import type { ClusterMap, PartitionPlacement } from './cluster.ts';

/** Epochs from which changes can be told. A host with an older map gets the whole one. */
const EPOCHS_MAX = 1_024;

/** Asks for a map that is newer than `sinceEpoch`. */
export interface MapQuestion {
  readonly sinceEpoch: number;
  /** The caller has the map of that epoch, and applies `changed` to it. Without this it gets the whole map. */
  readonly takesChanges?: boolean | undefined;
}

/** Answers a {@link MapQuestion}. It is empty if there is no newer map. */
export interface MapUpdate {
  readonly map?: ClusterMap;
  /** If present, `map` lists no partitions: they are those of `sinceEpoch`, except for these. */
  readonly changed?: readonly (readonly [partition: number, placement: PartitionPlacement])[];
}

/** What a host asks that has this map, or none. */
export function mapQuestion(known: ClusterMap | undefined): MapQuestion {
  return { sinceEpoch: known?.epoch ?? 0, takesChanges: known !== undefined };
}

/** The whole newer map, if there is one. `known` is the map that the question was made of. Throws BAD_REQUEST if the changes do not fit it. */
export function updatedMap(
  known: ClusterMap | undefined,
  { map, changed }: MapUpdate,
): ClusterMap | undefined {
  if (map === undefined || changed === undefined) return map;
  const partitions = [...(known?.partitions ?? [])];
  if (known === undefined || changed.some(([index]) => partitions[index] === undefined))
    throw new HoldfastError('BAD_REQUEST', 'the changes do not fit the known map');
  for (const [index, placement] of changed) partitions[index] = placement;
  return { ...map, partitions };
}

/** Remembers when each partition has changed, in the maps that one peer has seen. */
export class MapUpdates {
  #map: ClusterMap | undefined;
  /** Only from these can changes be told: in an epoch between two of them, a partition may have been elsewhere. */
  #epochs: number[] = [];
  #changedAt: number[] = [];

  /** Takes a map that is newer than all before. */
  note(map: ClusterMap): void {
    const before = this.#map;
    // After a recovery, the same epoch may stand for another map on another host.
    const goesOn =
      before?.partitions.length === map.partitions.length &&
      before.recovery?.incarnation === map.recovery?.incarnation;
    this.#changedAt = map.partitions.map((placement, index) =>
      goesOn && isSame(placement, before.partitions[index])
        ? (this.#changedAt[index] ?? map.epoch)
        : map.epoch,
    );
    this.#epochs = [...(goesOn ? this.#epochs.slice(1 - EPOCHS_MAX) : []), map.epoch];
    this.#map = map;
  }

  /** Answers with the newest map, in part where that is possible and smaller. */
  answer({ sinceEpoch, takesChanges }: MapQuestion): MapUpdate {
    const map = this.#map;
    if (map === undefined || !(map.epoch > sinceEpoch)) return {};
    if (takesChanges !== true || !this.#epochs.includes(sinceEpoch)) return { map };
    const changed: [number, PartitionPlacement][] = [];
    for (let index = 0; index < this.#changedAt.length; index++)
      if (this.#changedAt[index]! > sinceEpoch) changed.push([index, map.partitions[index]!]);
    return 2 * changed.length > map.partitions.length
      ? { map }
      : { map: { ...map, partitions: [] }, changed };
  }
}

function isSame(one: PartitionPlacement, other: PartitionPlacement | undefined): boolean {
  return (
    one === other ||
    (areEqual(one.replicas, other?.replicas) && areEqual(one.previous, other?.previous))
  );
}

function areEqual(a: readonly number[] | undefined, b: readonly number[] | undefined): boolean {
  if (a === b) return true;
  return a !== undefined && a.length === b?.length && a.every((peer, at) => peer === b[at]);
}
