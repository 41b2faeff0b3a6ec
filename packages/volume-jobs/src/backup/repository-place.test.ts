import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { afterAll, describe, expect, it } from 'vitest';
import { explained, openAt, placeOf, storeOptionsOf } from './repository-place.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-place-'));
afterAll(() => rmSync(directory, { recursive: true }));

describe('the place of a repository', () => {
  it('is a directory from here, or what has a scheme', () => {
    expect(placeOf('backups')).toBe(resolve('backups'));
    expect(placeOf('/srv/backups')).toBe('/srv/backups');
    expect(placeOf('s3:https://host/bucket')).toBe('s3:https://host/bucket');
    expect(placeOf('S3://bucket/prefix')).toBe('S3://bucket/prefix');
  });

  it('is not to be made anew when the cluster knows it and it is missing', async () => {
    const at = { place: join(directory, 'gone'), password: 'p' };
    await expect(openAt(at)).rejects.toThrow(/repo init/);
    await expect(openAt({ ...at, isKnown: true })).rejects.toMatchObject({
      code: 'NOT_FOUND',
      message: expect.stringMatching(/is missing, with all its backups: mount its disk(?!.*init)/),
    });
  });

  it('is named in what goes wrong with it', () => {
    const said = (code: 'NOT_FOUND' | 'EACCES', detail = {}): unknown =>
      explained(new HoldfastError(code, 'x', { detail }), { repo: '/r' });
    expect(said('NOT_FOUND')).toMatchObject({
      code: 'NOT_FOUND',
      message:
        "there is no repository at /r; check the address, or make one with 'holdfast backup repo init --repo /r'",
    });
    expect(said('NOT_FOUND', { reason: 'NoSuchBucket' })).toMatchObject({
      message: expect.stringContaining('no bucket'),
    });
    expect(said('EACCES')).toMatchObject({ message: expect.stringContaining('password') });
  });

  it('is not blamed for what the cluster answers', () => {
    const error = new HoldfastError('UNREACHABLE', 'no peer answers');
    expect(explained(error, { repo: '/r' }, { isOpen: true })).toBe(error);
    const full = new HoldfastError('ENOSPC', 'full', { detail: { key: 'data/aa' } });
    expect(explained(full, { repo: '/r' }, { isOpen: true })).toMatchObject({
      message: '/r: full',
    });
  });
});

describe('a store that cannot be used', () => {
  const S3 = 's3:https://host/bucket';
  const said = (error: HoldfastError, repo = S3): string =>
    (explained(error, { repo }) as Error).message;
  const refusal = (code: 'FORBIDDEN' | 'UNREACHABLE' | 'ENOSPC', status: number, reason = '') =>
    new HoldfastError(code, 'refused', { detail: { key: 'config', status, reason } });

  it('points to the credentials when it forbids a call', () => {
    expect(said(refusal('FORBIDDEN', 403))).toMatch(/refused; check the credentials/);
  });

  it('does not for an object in Glacier', () => {
    expect(said(refusal('FORBIDDEN', 403, 'InvalidObjectState'))).toMatch(/refused; .*Glacier/);
  });

  it('does not when its quota is full', () => {
    expect(said(refusal('ENOSPC', 403, 'QuotaExceeded'))).toBe(`${S3}: refused`);
  });

  it.each([
    [400, ''],
    [400, 'AuthorizationHeaderMalformed'],
    [301, 'PermanentRedirect'],
  ])('points to the region at %i %s', (status, reason) => {
    expect(said(refusal('UNREACHABLE', status, reason))).toContain('--s3-region');
    expect(said(refusal('UNREACHABLE', status, reason), 'azure:c:/')).toBe('azure:c:/: refused');
  });

  const silence = new HoldfastError('UNREACHABLE', 'no answer', { detail: { store: 'photos' } });

  it('says how to name a bucket that was taken for a host', () => {
    expect(said(silence, 's3://photos/daily')).toContain('write s3:https://HOST/photos/daily');
  });

  it.each([S3, 's3:minio:9000/bucket', 's3:10.0.0.1/bucket', 's3://s3.amazonaws.com/bucket'])(
    'does not take the host of %s for a bucket',
    (repo) => expect(said(silence, repo)).toBe(`${repo}: no answer`),
  );

  it('does not doubt a host that has answered before', () => {
    const told = explained(silence, { repo: 's3://minio/bucket' }, { isOpen: true });
    expect(told).toMatchObject({ message: 's3://minio/bucket: no answer' });
  });

  it('does not blame the region for another reason', () => {
    expect(said(refusal('UNREACHABLE', 400, 'IncompleteBody'))).toBe(`${S3}: refused`);
  });

  it.each([
    [S3, 'DEPTH_ZERO_SELF_SIGNED_CERT', '--s3-ca'],
    ['azure:c:/', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE', '--azure-ca'],
  ])('names our option for an unknown authority, not that of Node.js: %s', (repo, code, option) => {
    const cause = Object.assign(new Error('try running Node.js with --use-system-ca'), { code });
    const options = { cause, detail: { store: 'host' } };
    const text = said(new HoldfastError('UNREACHABLE', String(cause), options), repo);
    expect(text).toContain(option);
    expect(text).not.toContain('Node.js');
  });
});

describe('an authority that cannot be read', () => {
  const options = { retryLock: 0, s3Ca: join(directory, 'none') };

  it.each(['/srv/backups', 'local:/srv/backups', 'azure:c:/', 's3:http://host/bucket'])(
    'is nothing to %s',
    async (repo) => {
      expect(await storeOptionsOf({ ...options, repo })).toEqual({});
    },
  );

  it('is named with its variable for S3, unless that is empty', async () => {
    const repo = 's3:https://host/bucket';
    await expect(storeOptionsOf({ ...options, repo })).rejects.toThrow('AWS_CA_BUNDLE');
    expect(await storeOptionsOf({ ...options, repo, s3Ca: '' })).toEqual({});
  });
});
