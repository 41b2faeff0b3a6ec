/** Shows, sets and removes the cluster's bucket, so that archived data stays within reach. */

import {
  type BucketAccess,
  bytesText,
  type ClusterMap,
  countText,
  type DiskReport,
  HoldfastError,
  isDiskOut,
  type PeerRecord,
} from '@holdfast/protocol';
import type { Registry } from '@holdfast/shard/system/registry';
import { markOf } from './incarnation-mark.ts';
import type { KnownBucket } from './known-bucket.ts';
import { countMissingObjects } from './missing-objects.ts';
import type { ChunkBucket } from './objects/chunk-bucket.ts';

/** What may be shown of the bucket. */
export interface ShownBucket {
  readonly place: string;
  /** Empty: each peer uses its own credentials. */
  readonly credentialNames: readonly string[];
}

/** What {@link BucketSettings} works with. */
export interface BucketSettingsParts {
  readonly registry: Pick<Registry, 'view' | 'execute'>;
  readonly map: { readonly current: ClusterMap | undefined };
  readonly known: Pick<
    KnownBucket,
    'other' | 'refresh' | 'current' | 'renewHold' | 'claim' | 'stubs'
  >;
  /** All peers, with the disks of those that answer. */
  readonly peers: () => Promise<readonly PeerWithDisks[]>;
}

type PeerWithDisks = PeerRecord & { readonly disks?: readonly DiskReport[] };

/** None of this deletes a chunk's object or a secret, so setting the old place again undoes any mistake. All throw the registry's outages. */
export class BucketSettings {
  readonly #parts: BucketSettingsParts;

  constructor(parts: BucketSettingsParts) {
    this.#parts = parts;
  }

  /** Undefined without a bucket. */
  async show(): Promise<ShownBucket | undefined> {
    const access = await this.#access();
    return access && shown(access);
  }

  /** Tries the bucket first. Throws BAD_CONFIG, BAD_REQUEST, BUCKET_FAILED, and without `force` EBUSY for a place that lacks archived data. */
  async set(
    access: BucketAccess,
    { force }: { readonly force: boolean },
  ): Promise<{ readonly bucket: ShownBucket; readonly keepsVersions: boolean }> {
    const { registry, known } = this.#parts;
    if (!/^(?:s3|azure):/.test(access.place))
      throw new HoldfastError(
        'BAD_REQUEST',
        'a bucket is s3:https://HOST/BUCKET/PREFIX or azure:CONTAINER:/PREFIX',
      );
    const bucket = await known.other(access);
    await bucket.prove();
    if (!force) await this.#refuseIncomplete(access, bucket);
    await bucket.mark(markOf(this.#parts.map.current));
    await known.renewHold(bucket);
    await registry.execute({ op: 'set-bucket', bucket: access });
    await known.refresh();
    return { bucket: shown(access), keepsVersions: bucket.keepsVersions };
  }

  /** Has the sweep go on, whatever a copy or the other side of a recovery needs. Throws NOT_FOUND, BUCKET_FAILED. */
  async claim(): Promise<void> {
    await this.#refuseNone();
    await this.#parts.known.claim();
  }

  /** Throws NOT_FOUND, and EBUSY while a volume archives or a peer may have stubs. */
  async remove(): Promise<void> {
    const { registry, known } = this.#parts;
    await this.#refuseNone();
    const peers = mayHaveStubs(await this.#parts.peers());
    for (const { name, disks = [] } of peers) {
      const bytes = disks.reduce((sum, { archivedBytes }) => sum + archivedBytes, 0);
      if (bytes > 0)
        throw new HoldfastError(
          'EBUSY',
          `${name} has ${bytesText(bytes)} only in the bucket; run 'holdfast volume set NAME archive-after=none' for each volume, and wait until 'holdfast df' shows nothing archived`,
        );
    }
    // Only now: waiting for a silent peer is of no use while another has archived data.
    answering(peers);
    await registry.execute({ op: 'remove-bucket' });
    await known.refresh();
  }

  async #refuseNone(): Promise<void> {
    if ((await this.show()) === undefined)
      throw new HoldfastError('NOT_FOUND', 'the cluster has no bucket');
  }

  async #access(): Promise<BucketAccess | undefined> {
    return (await this.#parts.registry.view({ view: 'bucket' })).bucket;
  }

  async #refuseIncomplete(access: BucketAccess, bucket: ChunkBucket): Promise<void> {
    const { known } = this.#parts;
    const before = await this.#access();
    // New credentials must not wait for a peer that is down. But they can lead to another account, which has no objects.
    if (before && isSamePlace(before, access) && !(await bucket.list().next()).done) return;
    const all = await this.#parts.peers();
    // A recovery can lose the setting and leave the stubs.
    const peers = before
      ? answering(mayHaveStubs(all))
      : all.filter(({ disks }) => disks?.some(({ archivedBytes }) => archivedBytes > 0));
    const numbers = peers.map(({ number }) => number);
    const stubs = (prefix: string) => known.stubs(numbers, prefix);
    const missing = await countMissingObjects(stubs, bucket, known.current);
    if (missing === 0) return;
    throw new HoldfastError(
      'EBUSY',
      `${access.place} lacks ${countText(missing, 'object')} of archived data; copy all objects of ${before?.place ?? 'the earlier bucket'} there and try again, or add --force if they are lost for good`,
    );
  }
}

function mayHaveStubs(all: readonly PeerWithDisks[]): PeerWithDisks[] {
  return all.filter(({ isDrained }) => isDrained !== true);
}

/** Returns the peers. Throws EBUSY unless all of them and their disks answer. */
function answering(peers: PeerWithDisks[]): PeerWithDisks[] {
  const silent = peers.find(({ disks }) => disks === undefined || disks.some(isDiskOut));
  if (silent === undefined) return peers;
  throw new HoldfastError(
    'EBUSY',
    `${silent.name} or a disk of it does not answer, and may have data in the bucket; try again when 'holdfast status' is ok`,
  );
}

/** The place of a container of Azure does not name its account. */
function isSamePlace(one: BucketAccess, other: BucketAccess): boolean {
  const where = ({ place, endpoint, credentials }: BucketAccess): string =>
    JSON.stringify([
      place,
      endpoint,
      credentials['AZURE_ACCOUNT_NAME'],
      credentials['AZURE_STORAGE_CONNECTION_STRING'],
    ]);
  return where(one) === where(other);
}

function shown({ place, credentials }: BucketAccess): ShownBucket {
  return { place, credentialNames: Object.keys(credentials).sort() };
}
