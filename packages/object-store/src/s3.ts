/**
 * Objects in a bucket of any store that speaks S3 with signature version 4. A put carries the
 * SHA-256 of its bytes in the signature, so that the store refuses what was changed on the way. It also
 * carries their MD5, without which AWS refuses puts into a bucket with Object Lock.
 */

import { HoldfastError } from '@holdfast/protocol';
import { AwsV4Signer } from 'aws4fetch';
import { type CredentialSource, credentialChain, type Environment } from './credentials.ts';
import { errorOf, parseBucketListing } from './documents.ts';
import type { HttpAnswer, HttpRequest } from './http.ts';
import { withSpaceAdvice } from './lack-of-space.ts';
import { bucketVersions, lockHeaders } from './s3-versions.ts';
import type { ObjectRange, PutOptions, Store, StoredObject, Versions } from './store.ts';
import {
  type ConnectionOptions,
  checkPrefix,
  endpointUrl,
  md5Of,
  type StoreCall,
  StoreClient,
  type StoreDialect,
  sha256Of,
} from './store-client.ts';

/** Which bucket, where, as whom. */
export interface S3Options extends ConnectionOptions {
  /** `https://s3.eu-central-1.amazonaws.com`, `http://minio:9000`. */
  readonly endpoint: string;
  readonly bucket: string;
  /** Folder of the repository in the bucket, without slashes at its ends; '' or absent: the bucket. */
  readonly prefix?: string;
  /** An address of AWS says it by itself. */
  readonly region?: string | undefined;
  /** `https://endpoint/bucket/key` (default but for AWS itself) or `https://bucket.endpoint/key`. */
  readonly pathStyle?: boolean;
  readonly credentials?: CredentialSource;
}

interface ObjectToPut extends PutOptions {
  readonly key: string;
  readonly bytes: Uint8Array;
  readonly sha256: string;
}

const EMPTY_SHA256 = sha256Of(new Uint8Array(0));
/** 499 is nginx's, and 520 to 524 are Cloudflare's for a server behind it that is away. */
const TRANSIENT_STATUS: ReadonlySet<number> = new Set([
  408, 409, 425, 429, 499, 500, 502, 503, 504, 520, 521, 522, 523, 524,
]);
/** Refusals that pass although they come with 400: a stalled upload, bytes changed on the way, credentials that are renewed. */
const TRANSIENT_REASON: ReadonlySet<string> = new Set([
  'RequestTimeout',
  'BadDigest',
  'ExpiredToken',
]);
const AWS_HOST = /\.amazonaws\.com(?:\.cn)?$/;
/** In `s3.REGION.`, `s3-REGION.`, `s3-fips.dualstack.REGION.` and the like. */
const AWS_REGION =
  /(?:^|\.)s3[\w.-]*?[.-]([a-z]{2}(?:-[a-z]+)+-\d+)\.(?:vpce\.)?amazonaws\.com(?:\.cn)?$/;
const AWS_GLOBAL = /s3\.amazonaws\.com$/;

class S3Dialect implements StoreDialect {
  readonly clockReason = 'RequestTimeTooSkewed';
  readonly #credentials: CredentialSource;
  readonly #base: URL;
  readonly #prefix: string;
  #region: string;

  constructor(options: S3Options) {
    this.#credentials = options.credentials ?? credentialChain();
    this.#base = baseOf(options);
    this.#prefix = checkPrefix(options.prefix ?? '');
    this.#region = AWS_REGION.exec(this.#base.hostname)?.[1] ?? options.region ?? 'us-east-1';
  }

  async sign(call: StoreCall, nowMs: number): Promise<HttpRequest> {
    const { method, key, query = {}, sha256 = EMPTY_SHA256 } = call;
    const url = new URL(this.#base);
    if (key !== undefined) url.pathname += `${this.#prefix}${key}`;
    for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
    const signer = new AwsV4Signer({
      ...(await this.#credentials()),
      method,
      url: url.href,
      headers: { ...call.headers, 'x-amz-content-sha256': sha256 },
      service: 's3',
      region: this.#region,
      datetime: new Date(nowMs).toISOString().replace(/[:-]|\.\d{3}/g, ''),
    });
    const signed = await signer.sign();
    const headers = Object.fromEntries(new Headers(signed.headers).entries());
    return { method, url: signed.url, headers };
  }

  reasonOf({ body }: HttpAnswer): string {
    return errorOf(body).code;
  }

  isTransient(status: number, reason: string): boolean {
    return TRANSIENT_STATUS.has(status) || TRANSIENT_REASON.has(reason);
  }

  /** AWS names the bucket's region when it refuses a request for another. */
  learn({ status, headers }: HttpAnswer): boolean {
    const region = headers['x-amz-bucket-region'];
    if (![301, 307, 400].includes(status) || typeof region !== 'string') return false;
    const { hostname } = this.#base;
    if (region === this.#region || !/^[\w-]+$/.test(region) || AWS_REGION.test(hostname))
      return false;
    this.#region = region;
    this.#base.hostname = hostname.replace(AWS_GLOBAL, `s3.${region}.amazonaws.com`);
    return true;
  }
}

/** A {@link Store} in a bucket. */
export class S3Store implements Store {
  readonly versions: Versions;
  readonly #client: StoreClient;
  readonly #prefix: string;
  /** Unset until the store refused `If-None-Match`, and took the put without it. */
  #isUnconditional = false;
  #keepsVersions = false;

  constructor(options: S3Options) {
    this.#client = new StoreClient(new S3Dialect(options), options);
    this.#prefix = checkPrefix(options.prefix ?? '');
    this.versions = bucketVersions(this.#client, options.bucket, this.#prefix);
  }

  get keepsVersions(): boolean {
    return this.#keepsVersions;
  }

  async put(
    key: string,
    bytes: Uint8Array,
    options: PutOptions = {},
  ): Promise<'created' | 'exists'> {
    const object = { ...options, sha256: options.sha256 ?? sha256Of(bytes), key, bytes };
    // Some stores, such as Garage, accept `If-None-Match` and overwrite all the same. Nothing in their answer shows that.
    if (!options.overwrite && (await this.size(key, options.signal)) !== undefined) return 'exists';
    try {
      return await this.#put(object, !options.overwrite && !this.#isUnconditional);
    } catch (error) {
      throw withSpaceAdvice(error);
    }
  }

  async #put(object: ObjectToPut, isConditional: boolean): Promise<'created' | 'exists'> {
    const { key, bytes, sha256, lockUntilMs, signal } = object;
    let attempts = 0;
    const call: StoreCall = {
      method: 'PUT',
      key,
      body: bytes,
      sha256,
      accept: [400, 412, 501],
      headers: {
        'content-md5': md5Of(bytes),
        ...(lockUntilMs !== undefined && lockHeaders(lockUntilMs)),
        ...(isConditional && { 'if-none-match': '*' }),
      },
      ...(signal && { signal }),
    };
    const answer = await this.#client.call(call, () => attempts++);
    if (answer.status === 412) {
      // Perhaps ours: the answer to an earlier attempt was lost.
      const isOurs = attempts > 1 && sha256Of(await this.get(key, undefined, signal)) === sha256;
      return isOurs ? 'created' : 'exists';
    }
    if (answer.status < 300) return 'created';
    if (!isConditional) throw this.#client.refusal(answer, key);
    const result = await this.#put(object, false);
    // Not before: a store that is full answers 400, too.
    this.#isUnconditional = true;
    return result;
  }

  get(key: string, range?: ObjectRange, signal?: AbortSignal): Promise<Uint8Array> {
    return this.#client.get(key, { range, rangeHeader: 'range', signal });
  }

  async size(key: string, signal?: AbortSignal): Promise<number | undefined> {
    const call: StoreCall = { method: 'HEAD', key, accept: [404], ...(signal ? { signal } : {}) };
    const { status, headers } = await this.#client.call(call).catch(async (error: unknown) => {
      const refused = error instanceof HoldfastError ? error.detail['status'] : undefined;
      if (refused !== 301 && refused !== 400 && refused !== 403) throw error;
      // The answer to a HEAD has no body, so only a GET tells why, and whether that passes.
      const get = { ...call, headers: { range: 'bytes=0-0' }, accept: [404, 416] };
      await this.#client.call({ ...get, method: 'GET' });
      return this.#client.call(call);
    });
    return status === 404 ? undefined : Number(headers['content-length']);
  }

  async *list(folder: string, signal?: AbortSignal): AsyncIterable<StoredObject> {
    let token: string | undefined;
    do {
      const query: Record<string, string> = {
        'list-type': '2',
        prefix: `${this.#prefix}${folder}`,
        ...(token === undefined ? {} : { 'continuation-token': token }),
      };
      const call: StoreCall = { method: 'GET', query, ...(signal ? { signal } : {}) };
      const page = parseBucketListing((await this.#client.call(call)).body.toString('utf8'));
      for (const { key, bytes } of page.objects)
        yield { key: key.slice(this.#prefix.length), bytes };
      token = page.next;
    } while (token !== undefined);
  }

  async delete(key: string, signal?: AbortSignal): Promise<void> {
    const call: StoreCall = { method: 'DELETE', key, accept: [404], ...(signal && { signal }) };
    const { headers } = await this.#client.call(call);
    this.#keepsVersions ||= headers['x-amz-delete-marker'] === 'true';
  }

  /** Closes idle connections; the store may still be used. */
  close(): void {
    this.#client.close();
  }
}

/** The region that variables name, as AWS's tools and restic read them. */
export function regionIn(env: Environment): string | undefined {
  return env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || undefined;
}

/** Whether S3 allows this name for a bucket. */
export function isBucketName(name: string): boolean {
  return /^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$/.test(name);
}

function baseOf({ endpoint, bucket, pathStyle }: S3Options): URL {
  const url = endpointUrl(endpoint);
  if (!isBucketName(bucket))
    throw new HoldfastError('BAD_CONFIG', `${bucket} cannot be the name of a bucket`);
  // AWS's certificate covers only one name in front of its own.
  const isPath = pathStyle ?? (!AWS_HOST.test(url.hostname) || bucket.includes('.'));
  if (isPath) url.pathname = `${url.pathname.replace(/\/$/, '')}/${bucket}/`;
  else url.hostname = `${bucket}.${url.hostname}`;
  return url;
}
