/** Tells an operator how to give a new cluster the secrets that its repositories do not hold. No I/O. */
import type { WithheldSecrets } from './saved-secrets.ts';

type Store = NonNullable<WithheldSecrets['bucket']>;

/** A word that a shell leaves as it is. */
function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `"${word.replaceAll(/["$`\\]/g, '\\$&')}"`;
}

function command(...words: (string | false | undefined)[]): string {
  return `'holdfast ${words.filter(Boolean).join(' ')}'`;
}

function storeOptions({ place, region, ca, pathStyle, endpoint }: Store) {
  return [
    region && `--s3-region ${quoted(region)}`,
    pathStyle !== undefined && `--s3-style ${pathStyle ? 'path' : 'host'}`,
    endpoint && `--azure-endpoint ${quoted(endpoint)}`,
    ca && `--${place.startsWith('azure:') ? 'azure' : 's3'}-ca FILE`,
  ];
}

/** A sentence for each, with the command that sets it as it was. */
export function askForSecrets({ repositories, bucket, webhook }: WithheldSecrets): string[] {
  const asked = repositories.map((one) => {
    const add = command(
      `backup repo add ${one.name} --repo ${quoted(one.place)} --password-file FILE`,
      one.hasCredentials && '--credentials-file FILE',
      ...storeOptions(one),
      one.sendBytesPerSecond !== undefined && `--limit-upload ${one.sendBytesPerSecond}B`,
      one.fetchBytesPerSecond !== undefined && `--limit-download ${one.fetchBytesPerSecond}B`,
      one.holdsAllSecrets && '--all-secrets',
    );
    const needs = one.hasCredentials ? 'password and credentials' : 'password';
    return `repository '${one.name}' needs its ${needs}: run ${add}`;
  });
  if (bucket !== undefined)
    asked.push(
      `the bucket needs its credentials: run ${command(`bucket set ${quoted(bucket.place)} --credentials-file FILE`, ...storeOptions(bucket))}`,
    );
  if (webhook !== undefined)
    asked.push(`the webhook at ${webhook} needs its URL: run 'holdfast webhook set URL'`);
  return asked;
}
