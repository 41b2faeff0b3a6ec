/** Parses where a repository is, in restic's notation. */
import { isIP } from 'node:net';
import { HoldfastError } from '@holdfast/protocol';
import { type AzureOptions, AzureStore } from './azure.ts';
import { type AzureAccount, azureAccount } from './azure-account.ts';
import { DirectoryStore } from './directory.ts';
import { isBucketName, type S3Options, S3Store } from './s3.ts';
import type { Store } from './store.ts';

const FORMS =
  '/directory, local:/directory, s3:https://HOST/BUCKET/PREFIX, s3:HOST/BUCKET/PREFIX, azure:CONTAINER:/PREFIX or azure://CONTAINER/PREFIX';

/** Without a user, password or query: errors go into logs and mails. */
function shown(place: string): string {
  return place.replace(/^(\w+:(?:https?:)?(?:\/\/)?).*@/s, '$1…@').replace(/\?.*/s, '?…');
}

function badPlace(place: string): HoldfastError {
  return new HoldfastError(
    'BAD_CONFIG',
    `${shown(place)} is not a place for a repository; write ${FORMS}`,
  );
}

/**
 * What to write instead, if the host of a place may be meant as a bucket, as in the `s3://BUCKET/PREFIX` of AWS's tools.
 * Only for a place that has failed: restic reads a host there, and `s3://minio/backups` may well be one.
 */
export function bucketAdvice(place: string): string | undefined {
  const [, host = '', path = ''] = /^s3:(?:\/\/)?([^/]+)(\/[^@?]*)?$/.exec(place) ?? [];
  if (!isBucketName(host) || isIP(host) !== 0 || /(^|\.)s3\./.test(host)) return undefined;
  return `'${host}' is read as the host of the store, as restic does; if it is the bucket, write s3:https://HOST/${host}${path} (at AWS, HOST is s3.REGION.amazonaws.com)`;
}

/** What the stores at places are made with, beside the place. */
export interface PlacedOptions extends Omit<S3Options, 'endpoint' | 'bucket' | 'prefix'> {
  /** Asked when the place is in Azure; without it the environment tells. */
  readonly account?: () => AzureAccount;
}

/** Endpoint, bucket and prefix of `s3:…`; BAD_CONFIG when malformed. */
export function parseS3Place(place: string): Pick<S3Options, 'endpoint' | 'bucket' | 'prefix'> {
  const text = place.slice('s3:'.length);
  if (/^\/\/https?:\/\//.test(text)) throw badPlace(place);
  const address = /^https?:\/\//.test(text) ? text : `https://${text.replace(/^\/\//, '')}`;
  const url = URL.parse(address);
  if (url === null || url.username + url.password + url.search !== '') throw badPlace(place);
  const [bucket = '', ...prefix] = url.pathname.split('/').filter((part) => part !== '');
  const advice = isBucketName(bucket) ? undefined : bucketAdvice(place);
  if (advice !== undefined)
    throw new HoldfastError('BAD_CONFIG', `${place} names no bucket: ${advice}`);
  if (bucket === '') throw badPlace(place);
  return { endpoint: url.origin, bucket, prefix: prefix.join('/') };
}

/** Container and prefix of `azure:…`; BAD_CONFIG when malformed. */
export function parseAzurePlace(place: string): Pick<AzureOptions, 'container' | 'prefix'> {
  const ours = /^azure:\/\/([^/:]+)(?:\/(.*))?$/s.exec(place);
  const [, container, path = ''] = ours ?? /^azure:([^/:]+):(.*)$/s.exec(place) ?? [];
  if (container === undefined) throw badPlace(place);
  return { container, prefix: path.split('/').filter(Boolean).join('/') };
}

/**
 * The store at a place: an absolute directory, `local:/directory`, `s3:[https://]HOST/BUCKET[/PREFIX]`,
 * `azure:CONTAINER:/[PREFIX]` or `azure://CONTAINER[/PREFIX]`. BAD_CONFIG when malformed, ENOTSUP for
 * a scheme of restic's that is not built in.
 */
export function storeAt(place: string, options: PlacedOptions): Store {
  if (place.startsWith('s3:')) return new S3Store({ ...options, ...parseS3Place(place) });
  if (place.startsWith('azure:')) {
    const { account = azureAccount } = options;
    return new AzureStore({ ...options, account: account(), ...parseAzurePlace(place) });
  }
  const path = place.startsWith('local:') ? place.slice('local:'.length) : place;
  if (path.startsWith('/')) return new DirectoryStore(path);
  if (/^(?:gs|b2|rest|sftp|swift|rclone):/.test(place))
    throw new HoldfastError(
      'ENOTSUP',
      `${shown(place)}: only directories, S3 and Azure are built in`,
    );
  throw badPlace(place);
}
