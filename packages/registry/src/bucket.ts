/** The cluster's bucket, and the volumes that need it. */
import type { VolumePolicy } from '@holdfast/protocol';
import type { ChangeOf, RegistryResult } from './commands.ts';
import type { RegistryRecords } from './records.ts';
import { checkCredentials, checkStoreOptions, namesOf } from './repositories.ts';
import { changed, refuse } from './results.ts';

const PLACE = /^(?:s3|azure):.{1,1024}$/;

/** See the change's own description; likewise below. The answer is kept, so it says nothing of the credentials. */
export function setBucket(
  records: RegistryRecords,
  { bucket }: ChangeOf<'set-bucket'>,
): RegistryResult {
  const wrong = PLACE.test(bucket.place)
    ? (checkStoreOptions(bucket) ?? checkCredentials(bucket.credentials))
    : 'a bucket is s3:https://HOST/BUCKET/PREFIX or azure:CONTAINER:/PREFIX';
  if (wrong !== undefined) return refuse('BAD_REQUEST', wrong);
  records.setCluster({ bucket });
  return changed();
}

export function removeBucket(records: RegistryRecords): RegistryResult {
  const { bucket, ...cluster } = records.present;
  if (bucket === undefined) return refuse('NOT_FOUND', 'the cluster has no bucket');
  const users = [...records.volumes.values()].filter(({ record }) => record.policy.archiveAfterMs);
  if (users.length > 0)
    return refuse(
      'EBUSY',
      `the bucket is the archive of ${namesOf(users)}; first run 'holdfast volume set NAME archive-after=none', or empty the trash`,
    );
  records.cluster = cluster;
  records.setCluster({});
  return changed();
}

/** Refuses a policy that archives while there is no bucket. */
export function lacksBucket(
  records: RegistryRecords,
  { archiveAfterMs }: VolumePolicy,
): RegistryResult | undefined {
  if (!archiveAfterMs || records.cluster?.bucket !== undefined) return undefined;
  return refuse(
    'CONFLICT',
    "archive-after needs a bucket, and the cluster has none; see 'holdfast bucket set --help'",
  );
}
