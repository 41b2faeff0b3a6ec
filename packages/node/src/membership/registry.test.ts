import { HoldfastError, LIMITS, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Registry, type RegistryOptions } from './registry.ts';

it('waits for a leader of the system shard as long as any operation waits for a quorum', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let isLed = false;
  const call = async (): Promise<unknown> => {
    if (!isLed) throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: 0 } });
    return { tokens: [] };
  };
  const registry = new Registry({
    self: 1 as PeerNumber,
    shard: () => undefined,
    map: { current: { shards: [{ shard: SYSTEM_SHARD, members: [2] }] } },
    peers: { to: () => ({ call }) },
    stopping: new AbortController().signal,
  } as unknown as RegistryOptions);
  const ask = (): Promise<unknown> => registry.view({ view: 'tokens' }).catch(String);

  const inVain = ask();
  await vi.advanceTimersByTimeAsync(2_000);
  const answered = ask();
  await vi.advanceTimersByTimeAsync(LIMITS.operationWaitMs - 1_000);
  isLed = true;
  await vi.advanceTimersByTimeAsync(1_000);
  expect(await answered).toEqual({ tokens: [] });
  expect(await inVain).toMatch(/no peer has led the system shard for 30 s/);
});
