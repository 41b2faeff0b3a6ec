/** Fetches intent logs from peers. */
import type { TakenIntent } from '@holdfast/intent-log';
import {
  type ClusterMap,
  HoldfastError,
  type IntentLogId,
  type PeerNumber,
} from '@holdfast/protocol';
import type { CallOptions } from '@holdfast/wire';

/** Milliseconds for one answer: a few megabytes from memory or disk. */
const ANSWER_MS_MAX = 10_000;

/** Calls a method of another peer. Throws that peer's errors, and outages. */
type CallPeer = <T>(
  peer: PeerNumber,
  method: string,
  header: unknown,
  options: CallOptions,
) => Promise<{ header: T }>;

/** See TakeIntents. */
export async function takeIntents(
  call: CallPeer,
  map: ClusterMap | undefined,
  {
    peer,
    id,
    from,
  }: { readonly peer: PeerNumber; readonly id: IntentLogId; readonly from: number },
): Promise<readonly TakenIntent[]> {
  // The peer was removed for good, and its disk with it.
  if (map !== undefined && !map.peers.some(({ number }) => number === peer))
    throw new HoldfastError('NOT_FOUND', `peer ${peer} is no part of the cluster any more`);
  const how = { deadlineMs: ANSWER_MS_MAX };
  const { header } = await call<readonly TakenIntent[]>(peer, 'intents.take', { ...id, from }, how);
  return header;
}
