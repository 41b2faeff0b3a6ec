import type { ShownBucket } from '@holdfast/node';
import { type PlaceOptions, storeOptionsOf } from '@holdfast/volume-jobs/backup/repository-place';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { credentialsIn, withStoreOptions } from '../place-options.ts';

const PATH = '/v1/bucket';

const ABOUT = `
The place is s3:https://HOST/BUCKET[/PREFIX] or azure:CONTAINER:/[PREFIX]. The cluster keeps the credentials of the file, or
else $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, or $AZURE_ACCOUNT_NAME with $AZURE_ACCOUNT_KEY or $AZURE_ACCOUNT_SAS.
Without any, each host uses its own, such as the role of its machine. Run it again to change the credentials.
To change the store, copy all objects, set the new place, and copy again. Keep the old one until 'holdfast fsck' finds nothing.

The bucket is no backup: it has the only copy of what is archived, and only this cluster can read it.`;

const ABOUT_CLAIM = `
After 'holdfast cluster recover', no object is deleted, because the lost hosts may know files that this cluster does not.
The same holds once a copy of this cluster, such as of its virtual machines, has used the bucket at the same time.
Run this when you need nothing more from their disks. Objects that no file here shows are then deleted within days.`;

interface SetOptions extends Omit<PlaceOptions, 'repo'> {
  readonly credentialsFile?: string;
}

/** `holdfast bucket …` */
export function addBucket(program: Command): void {
  const bucket = program
    .command('bucket')
    .description("name the bucket to which volumes with 'archive-after' move unused data");
  withStoreOptions(bucket.command('set <place>'))
    .description('try a bucket of S3 or Azure, and make it that of the cluster')
    .option('--credentials-file <file>', 'file with lines such as AWS_SECRET_ACCESS_KEY=…')
    .addHelpText('after', ABOUT)
    .action(async (place: string, options: SetOptions, command: Command) => {
      const { admin, output } = contextOf(command);
      const { credentialsFile: file } = options;
      const credentials =
        file === undefined ? lastingCredentials(place) : await credentialsIn(file);
      // The authorities that this shell trusts by its environment are its own matter.
      const s3Ca = command.getOptionValueSource('s3Ca') === 'cli' ? (options.s3Ca ?? '') : '';
      const store = await storeOptionsOf({ ...options, s3Ca, repo: place });
      const access = { place, credentials, ...store };
      const answer = await admin<{ bucket: ShownBucket }>('POST', PATH, access);
      output.result(answer, () => [
        ...bucketLines(answer.bucket),
        "'holdfast volume set NAME archive-after=30d' has a volume use it",
      ]);
    });
  bucket
    .command('show')
    .description('show where the bucket is')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const answer = await admin<{ bucket?: ShownBucket }>('GET', PATH);
      output.result(answer, () =>
        answer.bucket === undefined
          ? ["the cluster has no bucket; 'holdfast bucket set PLACE' sets one"]
          : bucketLines(answer.bucket),
      );
    });
  bucket
    .command('claim')
    .description('after a recovery, have unused objects deleted again')
    .addHelpText('after', ABOUT_CLAIM)
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('POST', `${PATH}/claim`);
      output.result({}, () => ['objects that this cluster does not need will be deleted']);
    });
  bucket
    .command('rm')
    .description('stop using the bucket, once all data has come back; its objects stay')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('DELETE', PATH);
      output.result({}, () => ['the cluster has no bucket any more; you can delete its objects']);
    });
}

/** Those of the environment, unless they belong to a session, which would end under the cluster. */
function lastingCredentials(place: string): Record<string, string> {
  const isAzure = place.startsWith('azure:');
  if (!isAzure && process.env['AWS_SESSION_TOKEN']) return {};
  const names = isAzure
    ? ['AZURE_ACCOUNT_NAME', 'AZURE_ACCOUNT_KEY', 'AZURE_ACCOUNT_SAS']
    : ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'];
  return Object.fromEntries(
    names.flatMap((name) => (process.env[name] ? [[name, process.env[name]]] : [])),
  );
}

function bucketLines({ place, credentialNames }: ShownBucket): string[] {
  const kept = credentialNames.join(', ');
  return [
    `the bucket is ${place}`,
    kept === ''
      ? 'each host uses its own credentials'
      : `the cluster keeps its credentials: ${kept}`,
  ];
}
