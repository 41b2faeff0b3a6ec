/** A peer's own copy of where the bucket is: for a start without a quorum, a recovery, and the offline export. */

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { BUCKET_ACCESS } from '@holdfast/api/shapes/bucket';
import { DATA_NAMES } from '@holdfast/data-directory/names';
import { parseSealedJson, readIfPresent, sealedJson, writeDurably } from '@holdfast/durable';
import type { BucketAccess } from '@holdfast/protocol';
import { authoritySecret } from '@holdfast/rpc/certificates';
import { pemBlocks } from '@holdfast/wire';
import type { BucketSecrets, ChunkBucket } from './objects/chunk-bucket.ts';

/** Whose chunks they are, and what seals them. */
export interface BucketOwner {
  readonly clusterId: string;
  /** The keys of the cluster's authorities, oldest first, PEM. */
  readonly authorityKeys: string;
  /** The key among them from which new objects get theirs. Absent: the first. */
  readonly sealingKey?: string | undefined;
}

/** Undefined if there is none. Throws for a damaged one. */
export async function readBucketNote(dataDirectory: string): Promise<BucketAccess | undefined> {
  const text = await readIfPresent(join(dataDirectory, DATA_NAMES.bucket));
  return text === undefined ? undefined : BUCKET_ACCESS.parse(parseSealedJson(text));
}

/** Replaces the note durably, or removes it. */
export async function writeBucketNote(
  dataDirectory: string,
  access: BucketAccess | undefined,
): Promise<void> {
  const path = join(dataDirectory, DATA_NAMES.bucket);
  await (access === undefined
    ? rm(path, { force: true })
    : writeDurably(path, sealedJson(access), 0o600));
}

/**
 * Makes no request yet. The secrets follow from the keys of the authorities, which every peer keeps for ever, so no change of
 * the registry can lose them. `owner` is asked for each object. Throws BAD_CONFIG.
 */
export async function openBucket(
  access: BucketAccess,
  owner: () => BucketOwner,
  signal: AbortSignal,
): Promise<ChunkBucket> {
  // Only a cluster that has a bucket loads this.
  const { ChunkBucket, storeOfBucket } = await import('./objects/chunk-bucket.ts');
  const derived = new Map<string, Uint8Array>();
  const secretOf = (key: string): Uint8Array =>
    derived.getOrInsertComputed(key, () => authoritySecret({ key }, 'archive'));
  const secrets = (): BucketSecrets => {
    const { authorityKeys, sealingKey = authorityKeys } = owner();
    return {
      present: secretOf(sealingKey),
      all: pemBlocks(authorityKeys).toReversed().map(secretOf),
    };
  };
  return new ChunkBucket({
    store: storeOfBucket(access),
    place: access.place,
    clusterId: owner().clusterId,
    secrets,
    signal,
  });
}
