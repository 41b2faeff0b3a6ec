import type { ClusterClient } from '@holdfast/client';
import { HoldfastError } from '@holdfast/protocol';
import { expect, it, vi } from 'vitest';
import { ClusterUses } from './cluster-uses.ts';

/** The cluster's record of one host's use of a volume; every call is numbered. */
class UseRecord {
  current: number | undefined;
  #count = 0;

  async attach(): Promise<number> {
    this.#count += 1;
    this.current = this.#count;
    return this.#count;
  }

  async get(): Promise<object> {
    return {};
  }

  async detach(_name: string, { host, use }: { host: string; use: number }): Promise<unknown> {
    if (use === this.current) this.current = undefined;
    return { attachedTo: this.current === undefined ? [] : [host] };
  }
}

function backendOver(record: UseRecord): ClusterUses {
  const client = { volumes: record } as unknown as ClusterClient;
  return new ClusterUses(client);
}

it('ends its own use of a volume, also one that it no longer has the number of', async () => {
  const record = new UseRecord();
  const backend = backendOver(record);
  await backend.attach('v', 'h');
  await record.attach(); // given up by its caller, and done all the same
  await backend.detach('v', 'h');
  expect(record.current).toBeUndefined();
  await record.attach();
  await backendOver(record).detach('v', 'h');
  expect(record.current).toBeUndefined();
});

it('is in doubt from a try to attach that was not answered, until one is', async () => {
  const record = new UseRecord();
  const backend = backendOver(record);
  const failing = (code: 'NO_QUORUM' | 'EINTR' | 'EBUSY'): Promise<unknown> => {
    vi.spyOn(record, 'attach').mockRejectedValueOnce(new HoldfastError(code));
    return backend.attach('v', 'h').catch(() => backend.isInDoubt('v'));
  };
  for (const code of ['NO_QUORUM', 'EINTR'] as const)
    expect([await failing(code), await failing('EBUSY')]).toEqual([true, false]);
  await failing('NO_QUORUM');
  await backend.detach('v', 'h');
  expect(backend.isInDoubt('v')).toBe(false);
});

it('is in doubt after a detach that may have reached the registry, but not the shard', async () => {
  const record = new UseRecord();
  const backend = backendOver(record);
  await backend.attach('v', 'h');
  vi.spyOn(record, 'detach').mockImplementationOnce(async () => {
    record.current = undefined;
    throw new HoldfastError('NO_QUORUM');
  });
  await expect(backend.detach('v', 'h')).rejects.toMatchObject({ code: 'NO_QUORUM' });
  expect(backend.isInDoubt('v')).toBe(true);
  await backend.detach('v', 'h');
  expect([backend.isInDoubt('v'), record.current]).toEqual([false, undefined]);
});

it('repeats a detach without attaching, which would keep other hosts out', async () => {
  const record = new UseRecord();
  const backend = backendOver(record);
  await backend.attach('v', 'h');
  const attach = vi.spyOn(record, 'attach');
  const failing = (code: 'NO_QUORUM' | 'NOT_FOUND'): Promise<unknown> => {
    vi.spyOn(record, 'detach').mockRejectedValueOnce(new HoldfastError(code));
    return backend.detach('v', 'h').catch(() => backend.isInDoubt('v'));
  };
  expect([await failing('NO_QUORUM'), await failing('NO_QUORUM')]).toEqual([true, true]);
  expect(attach).not.toHaveBeenCalled();
  expect(await failing('NOT_FOUND')).toBe(false);
});

it('has ended its use of a volume that another host has taken over', async () => {
  const record = new UseRecord();
  record.attach = () => Promise.reject(new HoldfastError('EBUSY', '', { detail: { usedBy: 'g' } }));
  await backendOver(record).detach('v', 'h');
  record.attach = () => Promise.reject(new HoldfastError('NO_QUORUM'));
  await expect(backendOver(record).detach('v', 'h')).rejects.toMatchObject({ code: 'NO_QUORUM' });
});
