import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { initRepository } from '@holdfast/backup';
import { DirectoryStore } from '@holdfast/object-store';
import { expect, it, onTestFinished } from 'vitest';
import { snapshotTag } from './backup-volume.ts';
import { chooseBackup, chooseSource } from './choose-backup.ts';
import { backupHost } from './lineage.ts';

it.each(['latest', 'nightly'])(
  "asks which cluster's backup is meant by '%s', unless that is clear",
  async (backup) => {
    const place = await mkdtemp(join(tmpdir(), 'holdfast-choose-'));
    onTestFinished(() => rm(place, { recursive: true }));
    const repository = await initRepository({ store: new DirectoryStore(place), password: 'p' });
    const made = (cluster: string, day: number, volume = 'v') =>
      repository.save('snapshots', {
        time: `2026-11-0${day}T00:00:00Z`,
        tree: '0'.repeat(64),
        paths: [`/volumes/${volume}`],
        hostname: backupHost(cluster),
        tags: [snapshotTag('nightly')],
      });
    const chosenBy = async (cluster: string) =>
      (
        await chooseSource(
          repository,
          { volume: 'v', backup },
          { clusterId: cluster, volumes: [] },
          () => {},
        )
      ).id;
    await made('a', 1);
    const ofA = await made('a', 2);
    await made('b', 3, 'other');
    expect(await chosenBy('b')).toBe(ofA);
    const ofB = await made('b', 4);
    await expect(chosenBy('b')).rejects.toThrow(`${ofB.slice(0, 8)} (this cluster`);
    await expect(chosenBy('a')).rejects.toThrow(`${ofA.slice(0, 8)} (this cluster`);
    await expect(chosenBy('c')).rejects.toThrow(`${ofB.slice(0, 8)} (holdfast-b`);
  },
);

it('finds a backup beside one whose file is damaged, and names that one', async () => {
  const place = await mkdtemp(join(tmpdir(), 'holdfast-choose-'));
  onTestFinished(() => rm(place, { recursive: true }));
  const store = new DirectoryStore(place);
  const repository = await initRepository({ store, password: 'p', cost: { N: 1024, r: 8, p: 1 } });
  const good = { tree: '0'.repeat(64), paths: ['/volumes/v'], tags: [snapshotTag('nightly')] };
  const id = await repository.save('snapshots', good);
  await store.put(`snapshots/${'f'.repeat(64)}`, Buffer.from('damaged'));
  const named: string[] = [];
  const onDamaged = (damaged: string): void => void named.push(damaged);
  for (const backup of [id, 'latest', 'nightly']) {
    const chosen = await chooseSource(
      repository,
      { volume: 'v', backup },
      { clusterId: 'a', volumes: [] },
      onDamaged,
    );
    expect([chosen.id, named.splice(0)]).toEqual([id, ['f'.repeat(64)]]);
  }
  expect(await chooseBackup(repository, 'latest', { onDamaged })).toMatchObject({ id });
  expect(named).toEqual(['f'.repeat(64)]);
});
