import type { StatusReason } from '@holdfast/api/status/reason';
import { volumeNamed } from '@holdfast/api/status/subject';
import { bytesText, type CopyGoal, type CopyProgress, type PeerRecord } from '@holdfast/protocol';

/** A volume whose number of copies was changed, and whose data does not have that number yet. */
export interface CopyChange {
  readonly volume: string;
  readonly copies: number;
  /** Bytes that are still to be copied, as far as they are counted. */
  readonly missingBytes: number;
  /** Bytes of copies that are still to be removed. */
  readonly surplusBytes: number;
  /** Peers that have not said what they lack, because they are down or still count. */
  readonly uncounted: readonly string[];
  /** Whether one of those is up. */
  readonly isCounting: boolean;
}

type Told = Pick<PeerRecord, 'name' | 'state' | 'isWitness'> & {
  readonly copies?: readonly CopyProgress[];
};

/** The volumes where something is left to do, or may be. */
export function copyChanges(
  goals: readonly CopyGoal[],
  peers: readonly Told[],
): readonly CopyChange[] {
  const keepers = peers
    .filter(({ state, isWitness }) => state !== 'out' && isWitness !== true)
    .map((peer) => ({ peer, byVolume: Map.groupBy(peer.copies ?? [], ({ volume }) => volume) }));
  return goals.flatMap(({ volume, name, copies, revision }) => {
    const told = keepers.map(({ peer, byVolume }) => ({
      peer,
      progress: byVolume
        .get(volume)
        ?.find((known) => known.copies === copies && known.revision === revision),
    }));
    const sum = (what: 'missingBytes' | 'surplusBytes'): number =>
      told.reduce((all, { progress }) => all + (progress?.[what] ?? 0), 0);
    const missingBytes = sum('missingBytes');
    const surplusBytes = sum('surplusBytes');
    const open = told.filter(({ progress }) => progress === undefined || progress.isEarly);
    const uncounted = open.map(({ peer }) => peer.name);
    const isCounting = open.some(({ peer }) => peer.state === 'up');
    if (missingBytes + surplusBytes + uncounted.length === 0) return [];
    return [{ volume: name, copies, missingBytes, surplusBytes, uncounted, isCounting }];
  });
}

/** The volumes whose data has too few copies, or may have. */
export function changingCopies(changes: readonly CopyChange[]): readonly StatusReason[] {
  return changes
    .filter(({ missingBytes, isCounting }) => missingBytes > 0 || isCounting)
    .map(({ volume, copies, missingBytes }) => ({
      code: 'copies.changing',
      message: `volume '${volume}' is to have ${copies} copies: ${missingBytes > 0 ? `${bytesText(missingBytes)} are still to be copied` : 'peers still count what they lack'}`,
      subject: volumeNamed(volume),
      fix: 'nothing: it ends by itself while peers have space',
    }));
}
