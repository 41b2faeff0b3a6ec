/**
 * Remote bases: closed trees that copy the records of a snapshot in another shard. A clone rests on
 * its remote base as other clones rest on their base. Records are copied on demand, and in order in
 * the background. They never change, because the snapshot does not. So a record that is here is
 * correct. One that is not here is *unknown*, unless it is known to be absent, and reading it
 * throws BASE_MISSING.
 */
import { HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import {
  bareKey,
  parseKey,
  remoteBaseKey,
  volumeIn,
  volumeKey,
  whiteoutKey,
} from '../format/keys.ts';
import { VOLUME } from '../format/records.ts';
import { REMOTE_BASE, type RemoteBaseRecord } from '../format/shard-records.ts';
import { recordMissing } from '../state/ask-until-known.ts';
import type { StateReader } from '../state/state.ts';

/** The only generation of a remote base's records. */
export const REMOTE_BASE_GENERATION = 1;

/** The source of a remote base. Throws INTERNAL if the tree is not one. */
function remoteBaseOf(state: StateReader, remoteBase: VolumeNumber): RemoteBaseRecord {
  const bytes = state.get(remoteBaseKey(remoteBase));
  if (bytes === undefined) throw new HoldfastError('INTERNAL', 'a remoteBase without its origin');
  return REMOTE_BASE.decode(bytes);
}

/** Whether a head key that a remote base lacks is known to be absent from the snapshot too. */
export function isKnownAbsent(
  state: StateReader,
  remoteBase: RemoteBaseRecord,
  key: Uint8Array,
): boolean {
  return (
    remoteBase.isWhole ||
    parseKey(key).ino >= remoteBase.nextInode ||
    Buffer.compare(bareKey(key), remoteBase.copied) < 0 ||
    state.get(whiteoutKey(key)) !== undefined
  );
}

/** Throws BASE_MISSING, naming the key, unless it is known that the snapshot has no such record. */
export function wantKnownAbsent(state: StateReader, key: Uint8Array): void {
  if (isKnownAbsent(state, remoteBaseOf(state, volumeIn(key)), key)) return;
  throw recordMissing(key);
}

/** Throws BASE_MISSING unless all records of [from, to), keys of a remote base, are here. */
export function wantRange(
  state: StateReader,
  { from, to }: { readonly from: Uint8Array; readonly to: Uint8Array },
): void {
  const remoteBase = remoteBaseOf(state, volumeIn(from));
  const isHere =
    remoteBase.isWhole ||
    parseKey(from).ino >= remoteBase.nextInode ||
    Buffer.compare(bareKey(to), remoteBase.copied) <= 0;
  if (!isHere) throw new HoldfastError('BASE_MISSING', undefined, { detail: { keys: [] } });
}

/** Whether a volume rests, at some depth, on a remote base of which records are missing. */
export function restsOnPart(state: StateReader, volume: VolumeNumber): boolean {
  for (let at = volume; ;) {
    const bytes = state.get(volumeKey(at));
    if (bytes === undefined) return false;
    const { isRemoteBase, baseVolume } = VOLUME.decode(bytes);
    if (isRemoteBase) return !remoteBaseOf(state, at).isWhole;
    if (baseVolume === 0) return false;
    at = baseVolume;
  }
}

/** Where the snapshot of a remote base is. */
export type BaseOrigin = Pick<RemoteBaseRecord, 'shard' | 'volume' | 'generation'>;
