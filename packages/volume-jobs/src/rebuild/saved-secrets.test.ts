import { expect, test } from 'vitest';
import { fitFor, type SecretSettings, withSecretsOf } from './saved-secrets.ts';

function repository(name: string, more = {}) {
  const secrets = {
    password: `${name}-password`,
    credentials: { AWS_SECRET_ACCESS_KEY: `${name}-key` },
  };
  return { name, id: name, place: `s3:${name}`, hosts: [], verifyParts: 0, ...secrets, ...more };
}

const CLUSTER = {
  repositories: [repository('near'), repository('far')],
  bucket: { place: 's3:cold', credentials: { AWS_SECRET_ACCESS_KEY: 'bucket-key' } },
  webhook: 'https://chat.example.com/webhook-key',
} satisfies SecretSettings;

const secretsIn = (settings: SecretSettings) =>
  JSON.stringify(settings).match(/\w+-(?:password|key)/g) ?? [];

test('a repository gets its own secrets, and only the places of the rest', () => {
  const saved = fitFor<SecretSettings>('near', CLUSTER, CLUSTER);
  expect(secretsIn(saved)).toEqual(['near-password', 'near-key']);
  expect(saved.withheld).toMatchObject({
    repositories: [{ name: 'far', place: 's3:far', hasCredentials: true }],
    bucket: { place: 's3:cold' },
    webhook: 'https://chat.example.com',
  });
  expect(fitFor('near', saved, CLUSTER)).toBe(saved);
});

test('what is opened by the same secrets, or by none, need not be asked for', () => {
  const shared = {
    repositories: [repository('near'), repository('near', { name: 'twin', id: 'twin' })],
    bucket: { place: 's3:cold', credentials: {} },
  };
  expect(fitFor('near', shared, shared)).toBe(shared);
});

test('only the repository that the operator has named gets all', () => {
  const repositories = [repository('near', { holdsAllSecrets: true }), repository('far')];
  const named = { ...CLUSTER, repositories };
  expect(fitFor('near', named, named)).toBe(named);
  expect(secretsIn(fitFor('far', named, named))).toEqual(['far-password', 'far-key']);
});

test('a copy of a repository at another store does not get the credentials of the first', () => {
  const copy = repository('copy', { id: 'near', password: 'near-password' });
  const both = { repositories: [repository('near'), copy] };
  expect(secretsIn(fitFor('near', both, both))).toEqual([]);
});

test("a lost cluster's settings lose a secret only once the new cluster has it", () => {
  const halfRebuilt = { repositories: CLUSTER.repositories };
  expect(secretsIn(fitFor('near', CLUSTER, halfRebuilt))).toEqual([
    'near-password',
    'near-key',
    'bucket-key',
    'webhook-key',
  ]);
});

test('settings take the secrets that they lack from those of other repositories', () => {
  const [near, far] = ['near', 'far'].map((id) => fitFor<SecretSettings>(id, CLUSTER, CLUSTER)) as [
    SecretSettings,
    SecretSettings,
  ];
  expect(withSecretsOf(near, far)).toMatchObject({
    repositories: CLUSTER.repositories,
    withheld: { repositories: [], bucket: { place: 's3:cold' } },
  });
  expect(withSecretsOf(near, CLUSTER)).toEqual({ ...CLUSTER, withheld: { repositories: [] } });
});
