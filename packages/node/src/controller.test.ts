import { afterEach, describe, expect, it, vi } from 'vitest';
import { Controller, type ControllerOptions } from './controller.ts';

afterEach(() => {
  vi.useRealTimers();
});

describe('the leader of the system shard', () => {
  it('goes on judging peers while a volume waits for a shard that does not answer', async () => {
    vi.useFakeTimers();
    const answer = Promise.withResolvers<void>();
    const rollForward = vi.fn<() => Promise<void>>(() => answer.promise);
    const verdicts = vi.fn<() => never[]>(() => []);
    const controller = new Controller({
      registry: {
        isLeader: true,
        applied: () => ({ map: { peers: [], shards: [] }, volumes: [] }),
      },
      liveness: { begin: () => {}, verdicts },
      groups: { reconcile: async () => {} },
      leadership: {
        askFollowers: async () => {},
        leaveFullDisk: async () => {},
        spread: async () => {},
      },
      volumes: { rollForward },
      log: { info: () => {} },
    } as unknown as ControllerOptions);
    controller.start();
    await vi.advanceTimersByTimeAsync(30_000);
    expect(rollForward).toHaveBeenCalledTimes(1);
    expect(verdicts.mock.calls.length).toBeGreaterThan(50);
    answer.resolve();
    const closed = controller.close();
    await vi.advanceTimersByTimeAsync(1_000);
    await closed;
  });
});
