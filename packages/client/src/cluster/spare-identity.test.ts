import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sealedJson } from '@holdfast/durable/sealed-json';
import { TestAuthority } from '@holdfast/wire/testing';
import { expect, it, onTestFinished } from 'vitest';
import { loadIdentityKeepingSpare, loadIdentityOrSpare } from './spare-identity.ts';

function directory(): string {
  const path = mkdtempSync(join(tmpdir(), 'holdfast-spare-'));
  onTestFinished(() => rmSync(path, { recursive: true }));
  return path;
}

function dataOf(clusterId: string, number: number): string {
  const [data, authority] = [directory(), new TestAuthority(clusterId)];
  onTestFinished(() => authority.close());
  mkdirSync(join(data, 'identity'));
  writeFileSync(join(data, 'VERSION'), '1\n');
  const identity = { clusterId, number, name: 'h3', role: 'node' };
  writeFileSync(join(data, 'identity', 'identity.json'), sealedJson(identity));
  for (const [name, pem] of Object.entries(authority.issue('node', String(number))))
    writeFileSync(join(data, 'identity', `${name}.pem`), pem);
  return data;
}

it('goes on with a journal as a new peer of its cluster, but never in another cluster', async () => {
  const journal = directory();
  await loadIdentityOrSpare(dataOf('c0ffee', 3), journal);
  const rejoined = { clusterId: 'c0ffee', number: 4 };
  expect(await loadIdentityOrSpare(dataOf('c0ffee', 4), journal)).toMatchObject(rejoined);
  const other = dataOf('decade', 1);
  await expect(loadIdentityKeepingSpare(other, journal)).rejects.toThrow('another cluster');
  expect(await loadIdentityOrSpare(other, journal)).toMatchObject(rejoined);
});
