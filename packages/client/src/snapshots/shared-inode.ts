/** Lets a file that has not changed show the same `st_ino` in all snapshots. Borg and restic read a file again whose number differs. */
import { hash } from 'node:crypto';
import type { Attributes, VolumeNumber } from '@holdfast/protocol';

/** Bit 62 is set in the numbers of all files in snapshots, and in that of no live file. */
const OF_SNAPSHOTS = 2n ** 62n;

/**
 * The number for one state of a file of `volume`: a hash of 62 bits, and so the same on all hosts. All snapshots have one `st_dev`,
 * and programs take equal numbers for equal contents, so any change gives another number.
 *
 * Undefined where each snapshot needs numbers of its own:
 * - A directory. `du` and `cp -a` would pass over the second of two snapshots, whatever has changed below it.
 * - A file with hard links. `cp -a` and `rsync -H` would link the copies of two snapshots to each other.
 */
export function sharedInodeOf(volume: VolumeNumber, attributes: Attributes): bigint | undefined {
  const { ino, kind, nlink, size, birthNs, mtimeNs, ctimeNs } = attributes;
  if (kind === 'directory' || nlink !== 1) return undefined;
  const state = `${volume} ${ino} ${size} ${birthNs} ${mtimeNs} ${ctimeNs}`;
  return OF_SNAPSHOTS + (hash('sha256', state, 'buffer').readBigUInt64LE() % OF_SNAPSHOTS);
}
