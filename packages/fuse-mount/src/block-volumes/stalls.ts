/** Decides which failures the I/O on an image waits out, and tells when it is stalled. */
import {
  HoldfastError,
  type ImageStall,
  LIMITS,
  type StallCause,
  type VolumeNumber,
} from '@holdfast/protocol';
import type { RequestName } from '../kernel/requests.ts';
import type { PendingRequest } from '../server/pending-request.ts';

/** What a loop device asks of its image. */
export const IMAGE_IO: ReadonlySet<RequestName> = new Set<RequestName>([
  'read',
  'write',
  'fsync',
  'fallocate',
]);

/** Milliseconds after which a request that has failed, and is being repeated, counts as stalled. */
const STALLED_MS = 3_000;

/** What a request that has failed can wait for. Undefined if waiting does not help, as for damage. */
export function stallCauseOf(error: unknown): StallCause | undefined {
  if (!(error instanceof HoldfastError)) return undefined;
  if (error.code === 'ENOSPC') return 'space';
  if (error.code === 'BUCKET_FAILED') return 'bucket';
  if (error.code === 'NO_REPLICA') return 'replicas';
  // Another peer takes the place of a leader whose disk has failed.
  return error.kind === 'outage' || error.code === 'DISK_FAILED' ? 'shard' : undefined;
}

/** The requests for a volume's image among those in flight, in their order. */
export function imageRequests(
  inFlight: Iterable<PendingRequest>,
  volume: VolumeNumber,
): PendingRequest[] {
  return [...inFlight].filter(({ op, node }) => node.volume === volume && IMAGE_IO.has(op));
}

/** The stall that the requests for one image show, the oldest first. `nowMs` is by the clock of their `readAtMs`. */
export function stallOf(
  requests: readonly Pick<PendingRequest, 'readAtMs' | 'waitsFor'>[],
  nowMs: number,
): ImageStall | undefined {
  // A mount that waits for ever has no failure to tell the cause by.
  const stalled = requests.filter(
    ({ readAtMs, waitsFor }) =>
      nowMs - readAtMs >= (waitsFor ? STALLED_MS : LIMITS.operationWaitMs),
  );
  const [oldest] = stalled;
  if (oldest === undefined) return undefined;
  const causes = stalled.flatMap(({ waitsFor }) => waitsFor ?? []);
  const cause = causes.includes('shard') ? 'shard' : (causes[0] ?? 'shard');
  return { cause, seconds: Math.round((nowMs - oldest.readAtMs) / 1000) };
}
