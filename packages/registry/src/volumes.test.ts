import { LIMITS, type VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { RegistryRecords } from './records.ts';
import { begun } from './testing/registry-bench.ts';
import { createVolume } from './volumes.ts';

it('no volume is made when the numbers are used up: those above belong to trees of shards', () => {
  const records = new RegistryRecords();
  for (const { key, value } of begun().state.all()) if (value) records.load(key, value);
  records.setCluster({ nextVolume: LIMITS.volumesMax as VolumeNumber });
  const create = (name: string) =>
    createVolume(records, { op: 'create-volume', name, policy: {} }, '2026-01-01T00:00:00.000Z');
  expect(create('last')).toMatchObject({ answer: { volume: { number: LIMITS.volumesMax } } });
  expect(create('more')).toMatchObject({ ok: false, code: 'CONFLICT' });
  expect(create('last')).toMatchObject({ ok: true });
});

it('a restricted token gets half of the remaining volume numbers, and leaves the rest to others', () => {
  const records = new RegistryRecords();
  for (const { key, value } of begun().state.all()) if (value) records.load(key, value);
  records.setCluster({ nextVolume: (LIMITS.volumesMax - 19) as VolumeNumber });
  const token = { role: 'client', secretDigest: '', expiresAt: '', createdAt: '' } as const;
  for (const id of ['a', 'b'])
    records.putToken({ ...token, id, volumes: ['*:write'], revoked: false });
  const madeBy = (id?: string): number =>
    Array.from({ length: 20 }, (_, index) => `${id}-${index}`).filter((name) => {
      const change = { op: 'create-volume', name, policy: {}, ...(id && { token: id }) } as const;
      return createVolume(records, change, '2026-01-01T00:00:00.000Z').ok;
    }).length;
  expect([madeBy('a'), madeBy('b'), madeBy()]).toEqual([10, 5, 5]);
});
