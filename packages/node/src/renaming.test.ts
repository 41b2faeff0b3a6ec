import { renameVolume } from '@holdfast/control/volumes/renaming';
import { keptNameOf, type MirrorRecord } from '@holdfast/protocol';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Core } from './core.ts';
import { TestCluster } from './testing/peers.ts';

let cluster: TestCluster;
let core: Core;
beforeAll(async () => {
  cluster = await TestCluster.begin();
  core = cluster.peer('n1').core;
});
afterAll(() => cluster?.close());

const rename = (from: string, to: string, force = false) => renameVolume(core, { from, to, force });

it.each(['the registry', 'the shard'])(
  'a rename of which only %s has heard is finished by the leader',
  async (last) => {
    const [name, to] = [`old-${last.slice(4)}`, `new-${last.slice(4)}`];
    const { shard, number } = await core.volumes.create(name, {});
    await core.snapshots.create(name, 's');
    await core.volumes.create(`clone-${name}`, {}, { from: `${name}@s` });
    const { removal } = await core.registry.execute({
      op: 'begin-rename',
      name,
      to,
      staysInUse: true,
    });
    if (last === 'the shard')
      await core.runInShard(shard, number, {
        op: 'trash-volume',
        force: true,
        revision: removal?.revision ?? 0,
      });
    await expect
      .poll(() => core.registry.applied().volume(number))
      .toMatchObject({ name: to, state: 'ready' });
    expect(await rename(name, to)).toMatchObject({ number, formerNames: [name] });
    expect(await core.snapshots.list(to)).toMatchObject([{ name: 's', clones: 1 }]);
    expect((await core.snapshots.volume(`clone-${name}`)).from).toMatchObject({ volumeName: to });
  },
);

it('a volume of a PersistentVolume is renamed only by force, or by the CSI driver', async () => {
  const { number } = await core.volumes.create('claimed', {});
  await core.registry.execute({
    op: 'note-kubernetes-claim',
    volume: number,
    name: 'shop/db',
    boundAs: 'pvc-1',
  });
  await expect(rename('claimed', 'free')).rejects.toThrow("PersistentVolume 'pvc-1'");
  const free = await rename('claimed', 'free', true);
  expect(await rename('free', keptNameOf(free))).toMatchObject({
    number,
    formerNames: ['claimed'],
  });
});

it('a volume neither gives up nor takes a name of a mirror', async () => {
  for (const name of ['sent', 'other']) await core.volumes.create(name, {});
  const mirror: MirrorRecord = {
    name: 'm',
    id: '01234567',
    revision: 1,
    volumes: ['sent', 'gone'],
    intervalMs: 60_000,
    bytesPerSecond: 0,
    role: 'primary',
    since: new Date().toISOString(),
    token: 'token',
    problem: '',
  };
  await core.registry.execute({ op: 'put-mirror', mirror });
  await expect(rename('sent', 'elsewhere', true)).rejects.toThrow("mirror 'm' knows volume 'sent'");
  await expect(rename('other', 'gone')).rejects.toThrow("belongs to mirror 'm'");
});

it('an incomplete volume keeps the name by which it is to be finished', async () => {
  const { number } = await core.volumes.create('half', {});
  await core.registry.execute({ op: 'mark-incomplete', volume: number, restore: 'r', kept: 's' });
  await expect(rename('half', 'whole')).rejects.toThrow('has not finished');
});
