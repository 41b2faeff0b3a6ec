/** Versions and Object Lock in a bucket of S3. The calls are those of the Amazon S3 API Reference that the comments name. */
import { HoldfastError } from '@holdfast/protocol';
import { errorOf, parseVersionListing, saysCopied, saysLocking } from './documents.ts';
import type { HttpAnswer } from './http.ts';
import type { ObjectVersion, VersionLock, VersionName, Versions } from './store.ts';
import { md5Of, type StoreCall, type StoreClient, sha256Of } from './store-client.ts';

const MODE = 'x-amz-object-lock-mode';
const UNTIL = 'x-amz-object-lock-retain-until-date';

/** The headers with which a new version is locked. `untilMs`: milliseconds since the epoch. */
export function lockHeaders(untilMs: number): Record<string, string> {
  return { [MODE]: 'COMPLIANCE', [UNTIL]: new Date(untilMs).toISOString() };
}

/** HeadObject has these headers only for those who may call GetObjectRetention and GetObjectLegalHold. */
function lockIn({ headers }: HttpAnswer): VersionLock {
  return {
    untilMs: Date.parse(String(headers[UNTIL])) || 0,
    canBeLifted: headers[MODE] === 'GOVERNANCE',
    isHeld: headers['x-amz-object-lock-legal-hold'] === 'ON',
  };
}

/** PutObjectRetention. */
function retentionCall({ key, id }: VersionName, untilMs: number, lifts: boolean): StoreCall {
  const until = `<RetainUntilDate>${new Date(untilMs).toISOString()}</RetainUntilDate>`;
  const body = Buffer.from(
    `<Retention xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Mode>COMPLIANCE</Mode>${until}</Retention>`,
  );
  const headers = {
    'content-md5': md5Of(body),
    ...(lifts && { 'x-amz-bypass-governance-retention': 'true' }),
  };
  const query = { retention: '', versionId: id };
  return { method: 'PUT', key, query, body, sha256: sha256Of(body), headers };
}

/** `prefix`: of the store in its bucket, with its last slash. The result has no methods, so it can be spread. */
export function bucketVersions(client: StoreClient, bucket: string, prefix: string): Versions {
  const call = (what: StoreCall, signal: AbortSignal | undefined): Promise<HttpAnswer> =>
    client.call({ ...what, ...(signal && { signal }) });
  async function* list(folder: string, signal?: AbortSignal): AsyncIterable<ObjectVersion> {
    // Without the encoding, one key with a control character would make the whole listing unreadable.
    const asked = { versions: '', prefix: `${prefix}${folder}`, 'encoding-type': 'url' };
    for (let from: StoreCall['query'] = {}; from !== undefined;) {
      const { body } = await call({ method: 'GET', query: { ...asked, ...from } }, signal);
      const page = parseVersionListing(body.toString('utf8'));
      for (const one of page.versions) yield { ...one, key: one.key.slice(prefix.length) };
      from = page.next;
    }
  }
  return {
    nowMs: () => client.nowMs(),
    list,
    canLock: async (signal) => {
      const query = { 'object-lock': '' };
      const answer = await call({ method: 'GET', query, accept: [400, 404, 405, 501] }, signal);
      if (errorOf(answer.body).code === 'NoSuchBucket') throw client.refusal(answer, '');
      return saysLocking(answer.body.toString('utf8'));
    },
    get: ({ key, id }, range, signal) =>
      client.get(key, { range, rangeHeader: 'range', signal, query: { versionId: id } }),
    lockOf: async ({ key, id }, signal) => {
      const query = { versionId: id };
      const answer = await call({ method: 'HEAD', key, query, accept: [404] }, signal);
      return answer.status === 404 ? undefined : lockIn(answer);
    },
    lock: async (version, { untilMs, lifts = false }, signal) => {
      await call(retentionCall(version, untilMs, lifts), signal);
    },
    copyToTop: async ({ key, id }, untilMs, signal) => {
      const source = `/${bucket}/${prefix}${key}?versionId=${encodeURIComponent(id)}`;
      const headers = {
        'x-amz-copy-source': source,
        'x-amz-metadata-directive': 'REPLACE',
        ...lockHeaders(untilMs),
      };
      const { body } = await call({ method: 'PUT', key, headers }, signal);
      if (saysCopied(body.toString('utf8'))) return;
      const text = `the object store could not copy ${key} (${errorOf(body).code || 'no reason'})`;
      throw new HoldfastError('UNREACHABLE', text, { detail: { key } });
    },
    remove: async ({ key, id }, signal) => {
      await call({ method: 'DELETE', key, query: { versionId: id }, accept: [404] }, signal);
    },
  };
}
