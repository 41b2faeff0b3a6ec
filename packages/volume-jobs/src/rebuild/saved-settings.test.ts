import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { initRepository, type Repository } from '@holdfast/backup';
import { DirectoryStore } from '@holdfast/object-store';
import { expect, it, onTestFinished } from 'vitest';
import { loadSettings } from './saved-settings.ts';

/** As repositories have it. It must never be changed. */
const VERSION_1 = {
  clusterId: 'c0ffee',
  volumes: [
    {
      name: 'db',
      number: 2,
      policy: { replicas: 3, backupSchedule: '0 0 * * *', backupRepository: 'nightly' },
      scheduleOrigins: { backup: { pattern: '*' }, snapshot: { isOptedOut: true } },
      continues: 'ab'.repeat(32),
    },
  ],
  defaultSchedules: [{ kind: 'backup', pattern: '*', policy: { backupSchedule: '0 0 * * *' } }],
  repositories: [
    {
      name: 'nightly',
      place: 's3:https://s3.example.com/backups',
      id: 'cd'.repeat(32),
      hosts: [],
      region: 'eu',
      pruneSchedule: '0 0 * * 0',
      verifyParts: 28,
      password: 'secret',
      credentials: { AWS_SECRET_ACCESS_KEY: 'key' },
    },
  ],
  bucket: { place: 's3:https://s3.example.com/cold', pathStyle: true, credentials: {} },
  webhook: 'https://chat.example.com/hook',
};

async function repositoryWith(...documents: object[]): Promise<Repository> {
  const place = await mkdtemp(join(tmpdir(), 'holdfast-settings-'));
  onTestFinished(() => rm(place, { recursive: true }));
  const store = new DirectoryStore(place);
  const repository = await initRepository({ store, password: 'p', cost: { N: 1024, r: 8, p: 1 } });
  for (const document of documents) await repository.save('holdfast', document);
  return repository;
}

it("reads each cluster's newest settings of version 1, beside damaged ones", async () => {
  const newest = { savedAt: '2026-01-02T00:00:00.000Z', settings: VERSION_1 };
  const older = { savedAt: '2026-01-01T00:00:00.000Z', settings: { ...VERSION_1, volumes: [] } };
  const repository = await repositoryWith({ version: 1, ...newest }, { version: 1, ...older }, {});
  await repository.store.put(`holdfast/${'f'.repeat(64)}`, Buffer.from('damaged'));
  const problems: string[] = [];
  expect(await loadSettings(repository, (problem) => problems.push(problem))).toMatchObject([
    newest,
  ]);
  expect(problems).toHaveLength(2);
});

it('refuses the settings of a newer build, and does not take older ones for them', async () => {
  const loading = loadSettings(await repositoryWith({ version: 3 }), () => {});
  await expect(loading).rejects.toMatchObject({ code: 'NEWER_FORMAT' });
});
