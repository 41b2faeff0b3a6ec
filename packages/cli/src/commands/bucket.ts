import type { AdminAnswer } from '@holdfast/api/client';
import {
  type PlaceOptions,
  storeOptionsOf,
  VERSIONS_ADVICE,
} from '@holdfast/volume-jobs/backup/repository-place';
import type { Command } from 'commander';
import { contextOf } from '../context.ts';
import { credentialsIn } from '../credentials-file.ts';
import { withStoreOptions } from '../place-options.ts';

type ShownBucket = NonNullable<AdminAnswer<'GET /v1/bucket'>['bucket']>;

/** A new place is listed whole, at some thousand objects a second. */
const SET_MS_MAX = 3_600_000;

const ABOUT = `
The place is s3:https://HOST/BUCKET[/PREFIX] or azure:CONTAINER:/[PREFIX]. The cluster keeps the credentials of the file, or
else $AWS_ACCESS_KEY_ID and $AWS_SECRET_ACCESS_KEY, or $AZURE_ACCOUNT_NAME with $AZURE_ACCOUNT_KEY or $AZURE_ACCOUNT_SAS.
Without any, each host uses its own, such as the role of its machine. Run it again to change the credentials.
To change the store, copy all objects and set the new place. It is refused while it lacks any of them.

The bucket is no backup: it has the only copy of what is archived, and only this cluster can read it.`;

const ABOUT_CLAIM = `
No object is deleted while a copy of this cluster, such as of its virtual machines, may need it. A cluster whose hosts were
all off at once cannot tell whether it is the copy. After 'holdfast cluster recover', the lost hosts may need objects, too.
Run this on the one cluster that you keep, never in a drill. Objects that no file here shows are then deleted within days.`;

interface SetOptions extends Omit<PlaceOptions, 'repo'> {
  readonly credentialsFile?: string;
  readonly force?: boolean;
}

/** `holdfast bucket …` */
export function addBucket(program: Command): void {
  const bucket = program
    .command('bucket')
    .description("name the bucket to which volumes with 'archive-after' move unused data");
  withStoreOptions(bucket.command('set <place>'))
    .description('try a bucket of S3 or Azure, and make it that of the cluster')
    .option('--credentials-file <file>', 'file with lines such as AWS_SECRET_ACCESS_KEY=…')
    .option('--force', 'also if it lacks archived data, which then cannot be read')
    .addHelpText('after', ABOUT)
    .action(async (place: string, options: SetOptions, command: Command) => {
      const { admin, output } = contextOf(command, { waitMs: SET_MS_MAX });
      const { credentialsFile: file } = options;
      const credentials =
        file === undefined ? lastingCredentials(place) : await credentialsIn(file);
      // The authorities that this shell trusts by its environment are its own matter.
      const s3Ca = command.getOptionValueSource('s3Ca') === 'cli' ? (options.s3Ca ?? '') : '';
      const store = await storeOptionsOf({ ...options, s3Ca, repo: place });
      const access = { place, credentials, ...store, ...(options.force && { force: true }) };
      const answer = await admin('POST /v1/bucket', access);
      output.result(answer, () => [
        ...bucketLines(answer.bucket),
        ...(answer.keepsVersions ? [VERSIONS_ADVICE] : []),
        "'holdfast volume set NAME archive-after=30d' has a volume use it",
      ]);
    });
  bucket
    .command('show')
    .description('show where the bucket is')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      const answer = await admin('GET /v1/bucket');
      output.result(answer, () =>
        answer.bucket === undefined
          ? ["the cluster has no bucket; 'holdfast bucket set PLACE' sets one"]
          : bucketLines(answer.bucket),
      );
    });
  bucket
    .command('claim')
    .description('say that no copy of this cluster needs the bucket, so that unused objects go')
    .addHelpText('after', ABOUT_CLAIM)
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('POST /v1/bucket/claim');
      output.result({}, () => ['objects that this cluster does not need will be deleted']);
    });
  bucket
    .command('rm')
    .description('stop using the bucket, once all data has come back; its objects stay')
    .action(async (_options: unknown, command: Command) => {
      const { admin, output } = contextOf(command);
      await admin('DELETE /v1/bucket');
      output.result({}, () => ['the cluster has no bucket any more; you can delete its objects']);
    });
}

/** Those of the environment, unless they belong to a session, which would end under the cluster. */
function lastingCredentials(place: string): Record<string, string> {
  const isAzure = place.startsWith('azure:');
  if (!isAzure && process.env['AWS_SESSION_TOKEN']) return {};
  const names = isAzure
    ? ['AZURE_ACCOUNT_NAME', 'AZURE_ACCOUNT_KEY', 'AZURE_ACCOUNT_SAS', 'AZURE_ENDPOINT_SUFFIX']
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
