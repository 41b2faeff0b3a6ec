import { HoldfastError, LIMITS, type PeerNumber, SYSTEM_SHARD } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Registry, type RegistryOptions } from './registry.ts';

/** On a peer that is no member of the system shard. */
function registryAsking(call: () => Promise<unknown>): Registry {
  return new Registry({
    self: 1 as PeerNumber,
    shard: () => undefined,
    map: { current: { shards: [{ shard: SYSTEM_SHARD, members: [2] }] } },
    peers: { to: () => ({ call }) },
    stopping: new AbortController().signal,
  } as unknown as RegistryOptions);
}

it('waits for a leader of the system shard as long as any operation waits for a quorum', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let isLed = false;
  const call = async (): Promise<unknown> => {
    if (!isLed) throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader: 0 } });
    return { tokens: [] };
  };
  const registry = registryAsking(call);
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

it('says that a quorum is needed, also when the peer that it asked last is down', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const registry = registryAsking(() => Promise.reject(new HoldfastError('UNREACHABLE')));
  const failure = registry.view({ view: 'tokens' }).catch(String);
  await vi.advanceTimersByTimeAsync(LIMITS.operationWaitMs);
  expect(await failure).toMatch(/no leader of the system shard .* more than half/);
});

it('reports a change of the map as done when this peer is refused from then on', async () => {
  const call = vi.fn<() => Promise<unknown>>().mockResolvedValueOnce({ changed: true });
  call.mockRejectedValue(new HoldfastError('FORBIDDEN'));
  const change = { op: 'remove-peer', peer: 1 as PeerNumber, force: true } as const;
  await expect(registryAsking(call).changeMap(change)).resolves.toBeUndefined();
});
