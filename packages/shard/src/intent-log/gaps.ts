/** Finds the entries of an intent log that a recovery may replay. */
import type { TakenIntent } from '@holdfast/intent-log';
import type { VolumeNumber } from '@holdfast/protocol';
import { readable } from './replay.ts';

/**
 * A shard normally has all that it has acknowledged. After a recovery it may not, and an entry that
 * builds on a lost change would break the order of changes (P2). This returns the entries of each
 * volume up to the last one that builds only on the shard's state and on entries of this log.
 *
 * `entries` is all that one peer has of the log. `isInShard` says whether the shard's state includes
 * a command of the log's session. Nothing counts from a malformed entry on.
 */
export function withoutGaps(
  entries: readonly TakenIntent[],
  isInShard: (sequence: number) => boolean,
): readonly TakenIntent[] {
  const first = entries[0]?.index ?? 0;
  const parsed = readable(entries, () => {});
  const lastSound = new Map<VolumeNumber, number>();
  for (const { taken, intent } of parsed) {
    const { volume, follows } = intent;
    if (follows === undefined || follows.entry < first) continue;
    if (follows.command === undefined || isInShard(follows.command))
      lastSound.set(volume, taken.index);
  }
  return parsed
    .filter(({ taken, intent }) => taken.index <= (lastSound.get(intent.volume) ?? 0))
    .map(({ taken }) => taken);
}
