/** Options that say where a backup repository or the bucket is. */
import { type Command, Option } from 'commander';
import { parsePastTime } from './past-time.ts';
import { parseCount, parseSize } from './sizes.ts';

/** Adds the options to a command. */
export function withPlace(command: Command): Command {
  command
    .addOption(
      new Option(
        '-r, --repo <place>',
        'a repository that the cluster knows by name; a directory; s3:https://HOST/BUCKET[/PREFIX] with credentials as AWS tools find them; or azure:CONTAINER:/[PREFIX] of $AZURE_ACCOUNT_NAME with $AZURE_ACCOUNT_KEY or $AZURE_ACCOUNT_SAS',
      )
        .env('HOLDFAST_BACKUP_REPO')
        .makeOptionMandatory(),
    )
    .option(
      '--password-file <file>',
      'file with the password, read as restic does; else $HOLDFAST_BACKUP_PASSWORD_FILE or $HOLDFAST_BACKUP_PASSWORD',
    );
  return withStoreOptions(command)
    .option('--limit-upload <size>', 'bytes a second at most, such as 10M', parseSize)
    .option('--limit-download <size>', 'bytes a second at most', parseSize)
    .option(
      '--retry-lock <seconds>',
      "wait this many seconds while others have locked the repository; without it, only Holdfast's own locks are waited for",
      parseCount('--retry-lock', 0, 86_400),
      0,
    );
}

/** The option that reads a repository under Object Lock as it was. Its value is in milliseconds since the epoch. */
export function asOfOption(
  description = 'read a repository under Object Lock as it was at this time, such as 2026-01-31T12:00; in UTC unless it says otherwise',
): Option {
  return new Option('--as-of <time>', description).argParser((text) =>
    parsePastTime(text, Date.now()),
  );
}

/** Adds the options that say how an object store is reached. */
export function withStoreOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--s3-region <region>', 'region that requests are signed for').env('AWS_REGION'),
    )
    .addOption(
      new Option('--s3-ca <file>', 'PEM of the authority of a private store').env('AWS_CA_BUNDLE'),
    )
    .addOption(
      new Option(
        '--s3-style <style>',
        'bucket in the path or in the host name; path by default but for AWS',
      ).choices(['path', 'host']),
    )
    .addOption(
      new Option(
        '--azure-endpoint <url>',
        "the account's blob endpoint, such as http://127.0.0.1:10000/ACCOUNT, in place of Azure's own",
      ).env('AZURE_STORAGE_SERVICE_ENDPOINT'),
    )
    .option('--azure-ca <file>', 'PEM of the authority of such an endpoint');
}
