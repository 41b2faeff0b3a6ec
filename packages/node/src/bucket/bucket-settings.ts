/** Shows, sets and removes the cluster's bucket, so that archived data stays within reach. */
import {
  type BucketAccess,
  bytesText,
  type ClusterMap,
  type DiskReport,
  HoldfastError,
  isDiskOut,
  levelOf,
  type PeerRecord,
} from '@holdfast/protocol';
import type { Registry } from '../membership/registry.ts';
import { markOf } from './incarnation-mark.ts';
import type { KnownBucket } from './known-bucket.ts';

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
  readonly known: Pick<KnownBucket, 'other' | 'refresh' | 'needed'>;
  /** All peers, with the disks of those that answer. */
  readonly peers: () => Promise<
    readonly (PeerRecord & { readonly disks?: readonly DiskReport[] })[]
  >;
}

/** None of this deletes a chunk's object or a secret, so setting the old place again undoes any mistake. All throw the registry's outages. */
export class BucketSettings {
  readonly #parts: BucketSettingsParts;

  constructor(parts: BucketSettingsParts) {
    this.#parts = parts;
  }

  /** Undefined without a bucket. */
  async show(): Promise<ShownBucket | undefined> {
    const { registry, map } = this.#parts;
    if (levelOf(map.current) < 2) return undefined;
    const { bucket } = await registry.view({ view: 'bucket' });
    return bucket && shown(bucket);
  }

  /** Tries the bucket first. Throws BAD_CONFIG, BAD_REQUEST, BUCKET_FAILED, and EBUSY for a new place that lacks the archived data. */
  async set(access: BucketAccess): Promise<ShownBucket> {
    const { registry, known } = this.#parts;
    if (!/^(?:s3|azure):/.test(access.place))
      throw new HoldfastError(
        'BAD_REQUEST',
        'a bucket is s3:https://HOST/BUCKET/PREFIX or azure:CONTAINER:/PREFIX',
      );
    const bucket = await known.other(access);
    await bucket.prove();
    const before = await this.show();
    // Also for the same place: other credentials can lead to another account of Azure.
    if (before !== undefined && (await bucket.list().next()).done)
      await this.#refuseStubs(`copy all objects of ${before.place} to the new place first`);
    await bucket.mark(markOf(this.#parts.map.current));
    await registry.execute({ op: 'set-bucket', bucket: access });
    await known.refresh();
    return shown(access);
  }

  /** Has the sweep go on after a recovery. Throws NOT_FOUND, BUCKET_FAILED. */
  async claim(): Promise<void> {
    const { known, map } = this.#parts;
    await this.#refuseNone();
    await known.refresh();
    await (await known.needed()).claim(markOf(map.current));
  }

  /** Throws NOT_FOUND, and EBUSY while a volume archives or a peer may have stubs. */
  async remove(): Promise<void> {
    const { registry, known } = this.#parts;
    await this.#refuseNone();
    await this.#refuseStubs(
      "run 'holdfast volume set NAME archive-after=none' for each volume, and wait until 'holdfast df' shows nothing archived",
    );
    await registry.execute({ op: 'remove-bucket' });
    await known.refresh();
  }

  async #refuseNone(): Promise<void> {
    if ((await this.show()) === undefined)
      throw new HoldfastError('NOT_FOUND', 'the cluster has no bucket');
  }

  async #refuseStubs(advice: string): Promise<void> {
    for (const { name, disks, isDrained } of await this.#parts.peers()) {
      if (isDrained === true) continue;
      if (disks === undefined || disks.some(isDiskOut))
        throw new HoldfastError(
          'EBUSY',
          `${name} or a disk of it does not answer, and may have data in the bucket; try again when 'holdfast status' is ok`,
        );
      const bytes = disks.reduce((sum, { archivedBytes }) => sum + archivedBytes, 0);
      if (bytes > 0)
        throw new HoldfastError(
          'EBUSY',
          `${name} has ${bytesText(bytes)} only in the bucket; ${advice}`,
        );
    }
  }
}

function shown({ place, credentials }: BucketAccess): ShownBucket {
  return { place, credentialNames: Object.keys(credentials).sort() };
}
