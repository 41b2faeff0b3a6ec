/** Tells the cluster that has filled a bucket from a copy of it. */
import type { ChunkBucket } from './objects/chunk-bucket.ts';

/** The boots of a cluster's peers: see hostBootOf. */
export interface PeerBoots {
  readonly boots: readonly string[];
  /** False if a peer that should run has not answered. */
  readonly areAll: boolean;
}

type HeldBucket = Pick<ChunkBucket, 'holders' | 'setHolders' | 'list' | 'markCopy'>;

/**
 * Whether this cluster holds the bucket; undefined if that cannot be told now. The bucket names the boots of the peers that held
 * it last, and the hold passes on for as long as one of these is among the cluster's.
 *
 * A copy has none of them. Nor has a cluster whose hosts were all off at once, and nothing on their disks can tell the two
 * apart. Either leaves a mark, which stops the sweeps of both sides. Throws BUCKET_FAILED.
 */
export async function renewHold(
  bucket: HeldBucket,
  { boots, areAll }: PeerBoots,
): Promise<boolean | undefined> {
  const holders = await bucket.holders();
  if (boots.some((boot) => holders.includes(boot)) || (await bucket.list().next()).done) {
    if (boots.join() !== holders.join()) await bucket.setHolders(boots);
    return true;
  }
  if (!areAll) return undefined;
  await bucket.markCopy();
  return false;
}
