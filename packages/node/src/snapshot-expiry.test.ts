/** The expiry of snapshots on a real peer, with a clock of its own for the leader's search. */
import { SnapshotExpiry } from '@holdfast/control/jobs/snapshot-expiry';
import { HoldfastError } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { SAFETY_SNAPSHOT_MS } from '@holdfast/schedule';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { Core } from './core.ts';
import { TestCluster } from './testing/peers.ts';

const HOUR_MS = 3_600_000;

let cluster: TestCluster;
let core: Core;
beforeAll(async () => {
  cluster = await TestCluster.begin();
  core = cluster.peer('n1').core;
});
afterAll(() => cluster?.close());

/** A leader that has just begun. `lookAfter` runs a round so many milliseconds from now, and resolves to its errors. */
function newLeader() {
  let aheadMs = 0;
  const expiry = new SnapshotExpiry({
    ...core,
    workers: new Workers(),
    now: () => Date.now() + aheadMs,
  });
  const lookAfter = async (ms: number): Promise<unknown[]> => {
    aheadMs = ms;
    const errors: unknown[] = [];
    await expiry.look(new AbortController().signal, (error) => errors.push(error));
    return errors;
  };
  return { expiry, lookAfter };
}

const namesIn = async (volume: string): Promise<string[]> =>
  (await core.snapshots.list(volume)).map(({ name }) => name);

async function volumeWith(name: string, ...snapshots: readonly string[]) {
  const volume = await core.volumes.create(name, {});
  for (const snapshot of snapshots) await core.snapshots.create(name, snapshot);
  return volume;
}

it('removes a safety snapshot after a week, unless it is kept, and reminds of an older one', async () => {
  const old = 'before-restore-2026-01-01T00-00-00.000Z';
  await volumeWith('week', 'base', old);
  const rollBack = () => core.snapshots.rollBack('week', 'base', { force: false });
  const [kept, other] = [await rollBack(), await rollBack()];
  await core.snapshots.keep('week', kept.name);
  // A search may have listed it before it was kept.
  expect(await core.snapshots.expire(await core.snapshots.volume('week'), kept)).toBe(false);
  const { expiry, lookAfter } = newLeader();
  await lookAfter(SAFETY_SNAPSHOT_MS - HOUR_MS / 2);
  expect(await namesIn('week')).toEqual(['base', old, kept.name, other.name]);
  await lookAfter(SAFETY_SNAPSHOT_MS);
  expect(await namesIn('week')).toEqual(['base', old, kept.name]);
  expect(expiry.status()).toEqual([{ volume: 'week', oldest: old, count: 1 }]);
  await core.snapshots.keep('week', old);
  await lookAfter(SAFETY_SNAPSHOT_MS);
  expect(expiry.status()).toEqual([]);
});

it("removes a removed repository's snapshots after a crash, an outage and a time in the trash", async () => {
  const [base, other] = [
    'holdfast-backup-abababab-0123456789',
    'holdfast-backup-cdcdcdcd-0123456789',
  ];
  await volumeWith('plain', base, other);
  const { number } = await volumeWith('trashed', base);
  await core.volumes.remove('trashed', true);
  const repository = { name: 'r', place: '/r', id: 'ab'.repeat(32), hosts: [] };
  const secrets = { password: 'p', credentials: {} };
  await core.registry.execute({ op: 'put-repository', repository, secrets, replace: false });
  await core.registry.execute({ op: 'remove-repository', name: 'r', isNoted: true });
  const { lookAfter } = newLeader();
  const outage = vi.spyOn(core.snapshots, 'list').mockRejectedValue(new HoldfastError('NO_QUORUM'));
  expect(await lookAfter(0)).not.toEqual([]);
  outage.mockRestore();
  expect(await lookAfter(0)).toEqual([]);
  expect(await namesIn('plain')).toEqual([other]);
  await core.volumes.restore(number, 'trashed');
  await lookAfter(HOUR_MS);
  expect(await namesIn('trashed')).toEqual([]);
});

it('removes what a killed export has left at once, and what a killed backup has after a second look', async () => {
  const base = 'holdfast-backup-efefefef-0123456789';
  await volumeWith('killed', 'holdfast-backup-0123456789', base);
  const { lookAfter } = newLeader();
  await lookAfter(0);
  expect(await namesIn('killed')).toEqual([base]);
  await lookAfter(HOUR_MS);
  expect(await namesIn('killed')).toEqual([]);
});
