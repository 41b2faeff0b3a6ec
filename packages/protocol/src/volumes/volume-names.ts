/** Which names volumes may have: those that Docker and a file system allow. */
import type { VolumeNumber } from '../ids.ts';
import { LIMITS } from '../limits.ts';

/**
 * Identifies the volume of a call. A name alone means whichever volume has it now. With a number,
 * it means only that volume: if that was renamed, snapshot calls follow it, and a removal fails
 * with NOT_FOUND. Long-running work passes the record that it started with.
 */
export type MeantVolume =
  string | { readonly name: string; readonly number?: VolumeNumber | undefined };

/** The volume's name, and its number if one was given. */
export function nameAndNumber(volume: MeantVolume): { name: string; number?: VolumeNumber } {
  if (typeof volume === 'string') return { name: volume };
  const { name, number } = volume;
  return number === undefined ? { name } : { name, number };
}

/** The message for a {@link MeantVolume} whose name now belongs to another volume. */
export function replacedText(name: string): string {
  return `volume '${name}' was removed meanwhile, and another one has its name now`;
}

/** First a letter or digit, then also underscore, point and hyphen. */
const VOLUME_NAME = /^[a-zA-Z0-9][a-zA-Z0-9_.-]*$/;

/** What is wrong with a volume's name, as a sentence; undefined when it is right. */
export function checkVolumeName(name: string): string | undefined {
  if (name.length === 0) return 'a volume needs a name';
  if (name.length > LIMITS.volumeNameBytesMax) {
    return `a volume's name has at most ${LIMITS.volumeNameBytesMax} bytes, not ${name.length}`;
  }
  if (VOLUME_NAME.test(name)) return undefined;
  return `'${name.replaceAll(/[^\x20-\x7e]/g, '?').slice(0, 80)}' is not a volume name: it begins with a letter or digit and goes on with letters, digits, '_', '.' and '-'`;
}

/** The name of a volume that was deleted through CSI, and is kept for its snapshots. */
export function keptNameOf({
  name,
  number,
}: {
  readonly name: string;
  readonly number: number;
}): string {
  return `${name}.deleted-${number}`;
}
