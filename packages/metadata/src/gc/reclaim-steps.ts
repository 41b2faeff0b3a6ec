/** Bounds the work of one 'reclaim'. Deleting a region changes the record of each chunk that it shows, and those can be hundreds. */
import { headOfHistory, KIND, parseKey, volumeKey } from '../format/keys.ts';
import type { StateReader } from '../state/state.ts';

/** A step ends after this many bytes of region records, about a thousand pieces. */
const REGION_BYTES_MAX = 32 * 1024;

/** Cuts the keys of a plan into commands. Each must be applied before the next: marks follow the work that they stand for. */
export function reclaimSteps(state: StateReader, keys: readonly Uint8Array[]): Uint8Array[][] {
  const steps: Uint8Array[][] = [];
  let bytes = REGION_BYTES_MAX;
  for (const key of keys) {
    if (bytes >= REGION_BYTES_MAX) {
      steps.push([]);
      bytes = 0;
    }
    steps.at(-1)?.push(key);
    if (releasesChunks(state, key)) bytes += state.get(key)?.length ?? 0;
  }
  return steps;
}

/** Whether deleting a key releases chunks. The regions of a destroyed volume are deleted unread. */
function releasesChunks(state: StateReader, key: Uint8Array): boolean {
  const { volume, kind } = parseKey(key);
  if (volume === 0) return false;
  const headKind = kind === KIND.history ? parseKey(headOfHistory(key).head).kind : kind;
  return headKind === KIND.region && state.get(volumeKey(volume)) !== undefined;
}
