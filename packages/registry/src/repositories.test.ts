import type { RepositorySecrets } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import type { RegistryChange, RegistryResult } from './commands.ts';
import { RegistryState } from './registry.ts';
import { begun } from './testing/registry-bench.ts';

type Put = Extract<RegistryChange, { op: 'put-repository' }>;

const SECRETS: RepositorySecrets = { password: 'hidden-1', credentials: { AWS_X: 'hidden-2' } };

/** A registry to which repositories are told. */
class Bench {
  readonly #registry = begun();

  put(repository: Partial<Put['repository']> = {}, more: Partial<Put> = {}): RegistryResult {
    const known = { name: 'r', place: '/srv/r', id: 'ab'.repeat(32), hosts: [], ...repository };
    return this.#registry.try({
      op: 'put-repository',
      repository: known,
      secrets: SECRETS,
      replace: false,
      ...more,
    });
  }

  remove(name: string): RegistryResult {
    return this.#registry.try({ op: 'remove-repository', name });
  }

  verify(problems: number): RegistryResult {
    const verification = { at: '2026-01-01T00:00:00.000Z', readShare: 1, problems };
    return this.#registry.try({ op: 'note-verification', repository: '/srv/r', verification });
  }

  noteLock(place: string, lockedUntil: string): RegistryResult {
    return this.#registry.try({ op: 'note-lock', name: 'r', place, lockedUntil });
  }

  get state(): RegistryState {
    return this.#registry.state;
  }
}

describe('repositories known by name', () => {
  it('are shown without what opens them, which is there for who may have it', () => {
    const bench = new Bench();
    const shown = { name: 'r', place: '/srv/r', credentialNames: ['AWS_X'] };
    const result = bench.put();
    expect(result).toMatchObject({ ok: true, answer: { repository: shown } });
    expect(bench.state.repositories).toMatchObject([shown]);
    expect(JSON.stringify([result, bench.state.repositories])).not.toContain('hidden');
    expect(bench.state.repositoryAccess('r')).toMatchObject({ secrets: SECRETS });
    expect(bench.state.repositoryAccess('s')).toBeUndefined();
  });

  it('are listed by name', () => {
    const bench = new Bench();
    for (const name of ['c', 'a', 'b']) bench.put({ name });
    expect(bench.state.repositories.map(({ name }) => name)).toEqual(['a', 'b', 'c']);
  });

  it('are replaced when that is asked for', () => {
    const bench = new Bench();
    bench.put();
    expect(bench.put({ place: '/srv/s' })).toMatchObject({ ok: false, code: 'EEXIST' });
    expect(bench.state.repositories).toMatchObject([{ place: '/srv/r' }]);
    const secrets = { password: 'other', credentials: {} };
    bench.put({ place: '/srv/s' }, { secrets, replace: true });
    expect(bench.state.repositories).toMatchObject([{ place: '/srv/s', credentialNames: [] }]);
    expect(bench.state.repositoryAccess('r')).toMatchObject({ secrets });
  });

  it.each([{ id: 'cd'.repeat(32) }, { place: '/srv/copy' }])(
    'stay damaged with new credentials, but not with %j',
    (other) => {
      const bench = new Bench();
      bench.put();
      bench.verify(2);
      bench.put({}, { secrets: { ...SECRETS, credentials: { AWS_X: 'new' } }, replace: true });
      expect(bench.state.repositories[0]?.lastVerification).toMatchObject({ problems: 2 });
      bench.put(other, { replace: true });
      expect(bench.state.repositories[0]).not.toHaveProperty('lastVerification');
    },
  );

  it('are forgotten with what opens them', () => {
    const bench = new Bench();
    bench.put();
    expect(bench.remove('r')).toMatchObject({ ok: true, answer: { changed: true } });
    expect(bench.state.repositoryAccess('r')).toBeUndefined();
    expect(bench.remove('r')).toMatchObject({ ok: false, code: 'NOT_FOUND' });
  });

  it('come back from disk', () => {
    const bench = new Bench();
    bench.put();
    bench.put({ name: 'gone' });
    bench.remove('gone');
    const records = new Map(bench.state.takeChanges().map(({ key, value }) => [key, value]));
    expect(records.get('repository/gone')).toBeUndefined();
    const again = new RegistryState();
    for (const { key, value } of bench.state.all()) if (value !== undefined) again.load(key, value);
    expect(again.repositoryAccess('r')).toEqual(bench.state.repositoryAccess('r'));
    expect(again.repositories).toHaveLength(1);
  });

  it.each([
    [{ name: 'a/b' }, /no name for a repository/],
    [{ name: 'x'.repeat(65) }, /1 to 64/],
    [{ place: 'srv/r' }, /absolute directory/],
    [{ place: '' }, /1 to 1024 characters/],
    [{ id: 'ab' }, /64 hexadecimal/],
    [{ hosts: ['a b'] }, /no name for a peer/],
    [{ sendBytesPerSecond: 0 }, /bytes a second/],
    [{ fetchBytesPerSecond: 1.5 }, /bytes a second/],
    [{ ca: 'x'.repeat(40_000) }, /at most 32768/],
  ])('of %j are refused', (repository, message) => {
    expect(new Bench().put(repository)).toMatchObject({
      ok: false,
      code: 'BAD_REQUEST',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    [{ password: '' }],
    [{ password: 'hidden'.repeat(200) }],
    [{ credentials: { LD_PRELOAD: 'hidden' } }],
    [{ credentials: { AWS_X: '' } }],
    [{ credentials: { AWS_X: 'hidden'.repeat(2_000) } }],
  ])('with secrets out of bounds are refused without telling them', (wrong) => {
    const result = new Bench().put({}, { secrets: { ...SECRETS, ...wrong } });
    expect(result).toMatchObject({ ok: false, code: 'BAD_REQUEST' });
    expect(JSON.stringify(result)).not.toContain('hidden');
  });
});

describe('a repository under Object Lock', () => {
  const place = 's3:store/bucket';
  const lockedUntil = '2026-03-01T00:00:00.000Z';

  it('is renewed at once, and forgets its locks when they are ended', () => {
    const bench = new Bench();
    bench.put({ place, lockDays: 30 });
    bench.noteLock('s3:store/earlier', lockedUntil);
    expect(bench.state.repositories[0]).not.toHaveProperty('lockedUntil');
    bench.noteLock(place, lockedUntil);
    expect(bench.state.repositories).toMatchObject([
      { lockedUntil, renewRuns: { askedAt: expect.any(String) } },
    ]);
    bench.put({ place }, { replace: true });
    bench.noteLock(place, lockedUntil);
    for (const field of ['lockDays', 'lockedUntil', 'renewRuns'])
      expect(bench.state.repositories[0]).not.toHaveProperty(field);
  });

  it.each([
    { lockDays: 30 },
    { place, lockDays: 0 },
    { place, lockDays: 367 },
    { place, lockDays: 1.5 },
  ])('is refused as %j', (wrong) => {
    expect(new Bench().put(wrong)).toMatchObject({ ok: false, code: 'BAD_REQUEST' });
  });
});
