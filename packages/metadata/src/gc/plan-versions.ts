/**
 * Finds versions that only removed snapshots saw. Removing the snapshot of generation g creates
 * garbage only among versions that died after g and not after the next pin. So the scan covers one
 * range of the table of deaths, and resumes where the last command stopped.
 */
import {
  deathsRange,
  headOfDeath,
  historyKey,
  type KeyRange,
  keyAfter,
  parseKey,
  pinsKey,
  unpinnedKey,
  volumeKey,
} from '../format/keys.ts';
import { DEATH, PINS, UNPINNED, VOLUME } from '../format/records.ts';
import { hasPin, pinAfter } from '../snapshots/pins.ts';
import { marksOfLiving } from '../state/range-scans.ts';
import type { StateSource } from '../state/state.ts';

/** The most entries of the table of deaths that one scan reads. */
const LOOKED_AT_MAX = 4096;

/** Adds keys for 'reclaim': versions that are garbage, and the progress of the scan. */
export async function planVersions(
  state: StateSource,
  keys: Uint8Array[],
  count: number,
): Promise<void> {
  for await (const [key, bytes] of marksOfLiving(state, 'unpinned', 1)) {
    const { subject: volume, ino: generation } = parseKey(key);
    const volumeBytes = state.get(volumeKey(volume));
    if (volumeBytes === undefined) continue;
    const pinBytes = state.get(pinsKey(volume));
    const pins = pinBytes === undefined ? [] : PINS.decode(pinBytes).generations;
    const last = Math.min(pinAfter(pins, generation), VOLUME.decode(volumeBytes).generation);
    const all = deathsRange(volume, generation + 1, last);
    const { after } = UNPINNED.decode(bytes);
    const range = after.length === 0 ? all : { from: keyAfter(after), to: all.to };
    const reached = await collectGarbage(state, range, pins, { keys, count });
    keys.push(unpinnedKey(volume, generation, reached));
    return;
  }
}

/** Collects unpinned versions. Returns the last key read, or undefined at the end of the range. */
async function collectGarbage(
  state: StateSource,
  { from, to }: KeyRange,
  pins: readonly number[],
  { keys, count }: { readonly keys: Uint8Array[]; readonly count: number },
): Promise<Uint8Array | undefined> {
  let looked = 0;
  for await (const [key, bytes] of state.scan(from, to, LOOKED_AT_MAX)) {
    const { head, death } = headOfDeath(key);
    if (!hasPin(pins, DEATH.decode(bytes).birth, death)) keys.push(historyKey(head, death));
    if (++looked === LOOKED_AT_MAX || keys.length >= count) return key;
  }
  return undefined;
}
