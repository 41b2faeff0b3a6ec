import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { encode } from '@holdfast/protocol';
import type { RegistryChange } from '@holdfast/registry';
import { EnospcRetry } from '@holdfast/state-store';
import { Level } from 'level';
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest';
import { FIRST_PEER } from '../testing/first-peer.ts';
import { SystemShard } from './system-shard.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-system-shard-'));
afterAll(() => rmSync(directory, { recursive: true }));
afterEach(() => vi.restoreAllMocks());

let made = 0;
const freshPath = (): string => join(directory, String(made++));

function entry(index: number, change: RegistryChange) {
  const command = { v: 1, id: `c${index}`, time: '2026-01-01T00:00:00.000Z', change };
  return { index, data: encode(command) };
}

const begin = entry(1, {
  op: 'init-cluster',
  clusterId: 'cc',
  name: 'test',
  volumeShards: 2,
  serial: '1',
  peer: FIRST_PEER,
});
const volume = (index: number) =>
  entry(index, { op: 'create-volume', name: `v${index}`, policy: {} });

async function pieces(stream: AsyncIterable<Uint8Array>, bytes: number): Promise<Uint8Array[]> {
  const whole: Uint8Array[] = [];
  for await (const piece of stream) whole.push(Uint8Array.from(piece));
  const all = Buffer.concat(whole);
  return Array.from({ length: Math.ceil(all.length / bytes) }, (_, i) =>
    all.subarray(i * bytes, (i + 1) * bytes),
  );
}

async function* streamOf(parts: readonly Uint8Array[]): AsyncGenerator<Uint8Array> {
  yield* parts;
}

describe('the system shard', () => {
  it.each([
    ['operation', { op: 'unheard-of' }],
    ['field', { op: 'create-volume', name: 'w', policy: { unheardOf: 1 } }],
    ['value', { op: 'create-volume', name: 'w', policy: { access: 'unheard-of' } }],
    ['level', { op: 'raise-level', level: 1_000, peers: [1] }],
  ])(
    'refuses an unknown %s as the leader, and stops before it as a follower',
    async (_, change) => {
      const shard = await SystemShard.open(freshPath());
      const unknown = entry(3, change as RegistryChange);
      expect(shard.refusalOf(volume(2).data)).toBeUndefined();
      expect(shard.refusalOf(unknown.data)).toMatchObject({ code: 'BAD_REQUEST' });
      expect(shard.apply([begin, volume(2), unknown, volume(4)])).toHaveLength(2);
      expect([shard.applied, shard.state.revision]).toEqual([2, 2]);
      await shard.close();
    },
  );

  it('refuses to open a state of a higher level, and does not set it aside as damaged', async () => {
    const path = freshPath();
    const shard = await SystemShard.open(path);
    shard.apply([begin]);
    const change = { op: 'raise-level', level: 1_000, peers: [1] } as unknown as RegistryChange;
    shard.state.apply({ v: 1, id: 'later', time: '', change });
    shard.apply([volume(2)]);
    await shard.close();
    const onDamage = vi.fn<() => void>();
    await expect(SystemShard.open(path, { onDamage })).rejects.toThrow(/level 1000.* upgrade/);
    expect(onDamage).not.toHaveBeenCalled();
  });

  it('answers each entry and goes on after a restart where it was', async () => {
    const path = freshPath();
    const shard = await SystemShard.open(path);
    expect(shard.applied).toBe(0);
    const results = shard.apply([begin, volume(2), entry(5, { op: 'revoke-token', id: 'x' })]);
    expect(results.map((result) => (result.ok ? 'ok' : result.code))).toEqual([
      'ok',
      'ok',
      'NOT_FOUND',
    ]);
    await shard.close();
    const again = await SystemShard.open(path);
    expect(again.applied).toBe(5);
    expect(again.state.all()).toEqual(shard.state.all());
    await again.close();
  });

  it('after a crash is at a state that it had, and the log leads on to the same', async () => {
    const [path, copy] = [freshPath(), freshPath()];
    const shard = await SystemShard.open(path);
    shard.apply([begin, volume(2)]);
    expect(await shard.flushed()).toBe(2);
    shard.apply([volume(3)]);
    cpSync(path, copy, { recursive: true });
    const crashed = await SystemShard.open(copy);
    expect(crashed.applied).toBe(2);
    crashed.apply([volume(3)]);
    expect(crashed.state.all()).toEqual(shard.state.all());
    await Promise.all([shard.close(), crashed.close()]);
  });

  it('is carried over whole to another peer, cut into any pieces, as of the call', async () => {
    const source = await SystemShard.open(freshPath());
    source.apply([begin, volume(2)]);
    const expected = source.state.all();
    const state = source.wholeState();
    source.apply([volume(3)]);
    const path = freshPath();
    const target = await SystemShard.open(path);
    target.apply([begin, volume(2), volume(3), volume(4)]);
    await target.install({ index: 2 }, streamOf(await pieces(state, 1_001)));
    expect(target.state.all()).toEqual(expected);
    // As a crash right now would leave it.
    const copy = freshPath();
    cpSync(path, copy, { recursive: true });
    await target.close();
    const again = await SystemShard.open(copy);
    expect(again.applied).toBe(2);
    expect(again.state.all()).toEqual(expected);
    expect(again.state.volumeNamed('v4')).toBeUndefined();
    await Promise.all([again.close(), source.close()]);
  });

  it('refuses a snapshot that is cut off, and stays as it was', async () => {
    const shard = await SystemShard.open(freshPath());
    shard.apply([begin, volume(2)]);
    const expected = shard.state.all();
    const parts = await pieces(shard.wholeState(), 1_000);
    const install = shard.install({ index: 9 }, streamOf(parts.slice(0, -1)));
    await expect(install).rejects.toMatchObject({ code: 'CORRUPT' });
    expect(shard.applied).toBe(2);
    expect(shard.state.all()).toEqual(expected);
    await shard.close();
  });
});

it('is not flushed, and not damaged by a crash, while an earlier write is held up', async () => {
  const [path, copy] = [freshPath(), freshPath()];
  const shard = await SystemShard.open(path);
  const [first, second] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const { mock } = vi
    .spyOn(EnospcRetry.prototype, 'wait')
    .mockReturnValueOnce(first.promise)
    .mockReturnValueOnce(second.promise)
    .mockResolvedValue();
  shard.apply([begin]);
  const flushes = [shard.flushed()];
  await expect.poll(() => mock.calls, { timeout: 60_000 }).toHaveLength(1);
  shard.apply([volume(2)]);
  flushes.push(shard.flushed(), shard.flushed());
  first.resolve();
  await flushes[0];
  // Only a write that has overtaken the second one can be waited for.
  if (mock.calls.length > 2) await flushes[2];
  cpSync(path, copy, { recursive: true });
  second.resolve();
  await Promise.all(flushes);
  const onDamage = vi.fn<(problem: string) => void>();
  const crashed = await SystemShard.open(copy, { onDamage });
  await Promise.all([shard.close(), crashed.close()]);
  expect(onDamage).not.toHaveBeenCalled();
  expect(crashed.applied).toBe(1);
});

it('keeps what is applied while it mends its disk', async () => {
  const path = freshPath();
  const onDamage = vi.fn<(problem: string) => void>();
  const shard = await SystemShard.open(path, { onDamage });
  const { mock } = vi.spyOn(Level.prototype, 'batch');
  shard.apply([begin]);
  await shard.flushed();
  await (mock.contexts[0] as Level<string, Uint8Array>).put('r/stray', new Uint8Array(9));
  onDamage.mockImplementationOnce(() => queueMicrotask(() => shard.apply([volume(2)])));
  await shard.inspect();
  await shard.close();
  const again = await SystemShard.open(path, { onDamage });
  await again.close();
  expect(onDamage).toHaveBeenCalledOnce();
  expect(again.applied).toBe(2);
  expect(again.state.all()).toEqual(shard.state.all());
});

it('gathers all that comes during a slow write into one more', async () => {
  const shard = await SystemShard.open(freshPath());
  const slow = Promise.withResolvers<void>();
  const begun = Promise.withResolvers<void>();
  const wait = vi.spyOn(EnospcRetry.prototype, 'wait').mockImplementation(() => {
    begun.resolve();
    return slow.promise;
  });
  shard.apply([begin]);
  const flushes = [shard.flushed()];
  await begun.promise;
  for (const index of [2, 3, 4]) {
    shard.apply([volume(index)]);
    flushes.push(shard.flushed());
  }
  slow.resolve();
  expect(await Promise.all(flushes)).toEqual([1, 2, 3, 4]);
  expect(wait).toHaveBeenCalledTimes(2);
  await shard.close();
});
