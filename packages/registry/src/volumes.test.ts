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
