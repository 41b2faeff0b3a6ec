import type { VolumeNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { REGISTRY_LIMITS } from './commands.ts';
import { RegistryState } from './registry.ts';
import { begun, type RegistryBench } from './testing/registry-bench.ts';

const volume = 1 as VolumeNumber;
const CREATE = { op: 'create-volume', name: 'v', policy: {} } as const;
const REMOVE = { op: 'begin-remove', name: 'v', force: true } as const;

function trash(bench: RegistryBench): void {
  const { revision = 0 } = bench.do(REMOVE).removal ?? {};
  bench.do({ op: 'volume-trashed', volume, revision, snapshots: 0, until: '' });
}

function others(bench: RegistryBench, count: number): void {
  for (let done = 0; done < count; done++) bench.do({ op: 'measure-trash', volume, bytes: 0 });
}

it('makes a volume only as long as it knows all that was done since that was asked for', () => {
  const bench = begun();
  const since = bench.state.revision;
  others(bench, REGISTRY_LIMITS.answersMax);
  bench.do({ ...CREATE, since });
  const refused = { code: 'CONFLICT', detail: { mayBeLate: true } };
  expect(bench.try({ ...CREATE, name: 'w', since })).toMatchObject(refused);
  expect(bench.try({ ...CREATE, since }).ok).toBe(true);
});

it('tells a late removal from a new one, however much was done since', () => {
  const bench = begun();
  const since = bench.state.revision;
  bench.do({ ...CREATE, since });
  bench.do({ op: 'volume-ready', volume });
  others(bench, REGISTRY_LIMITS.answersMax + 1);
  expect(bench.try({ ...REMOVE, since })).toMatchObject({ code: 'NOT_FOUND' });
  expect(bench.try({ ...REMOVE, since: since + 1 }).ok).toBe(true);
});

it('refuses the same after a restart', () => {
  const bench = begun();
  const since = bench.state.revision;
  bench.do({ ...CREATE, since });
  bench.do({ op: 'volume-ready', volume });
  trash(bench);
  const loaded = new RegistryState();
  for (const { key, value } of bench.state.all()) if (value !== undefined) loaded.load(key, value);
  const command = { v: 1, id: 'late', time: '', change: { ...CREATE, since } } as const;
  expect(loaded.apply(command)).toEqual(bench.state.apply(command));
  expect(loaded.volumeCount).toBe(0);
});

it('stores nothing new for the commands of an older log', () => {
  const bench = begun();
  bench.do(CREATE);
  bench.do({ op: 'volume-ready', volume });
  trash(bench);
  bench.do({ op: 'restore-trash', volume, name: 'v' });
  bench.do({ op: 'set-policy', name: 'v', policy: { quotaBytes: 0 } });
  expect([...bench.state.volumes].flatMap(Object.keys)).toEqual(['record']);
});
