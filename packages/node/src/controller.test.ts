import { Liveness, type LivenessOptions } from '@holdfast/control/health/liveness';
import { HoldfastError } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { Registry, type RegistryOptions } from '@holdfast/shard/system/registry';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Controller, type ControllerOptions } from './controller.ts';
import { OwnReach } from './leaders/own-reach.ts';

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
      workers: new Workers(),
      registry: {
        isLeader: true,
        applied: () => ({ map: { peers: [], shards: [] }, volumes: [] }),
      },
      raft: { status: () => ({ term: 1 }) },
      liveness: { begin: () => {}, verdicts },
      groups: { reconcile: async () => {} },
      leadership: {
        reach: new OwnReach(),
        askFollowers: async () => {},
        leaveUnreachablePeer: async () => {},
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

  it('that stood still and was deposed does not have the new leader mark healthy peers down', async () => {
    vi.useFakeTimers();
    const peers = [1, 2, 3].map((number) => ({ number, state: 'up' }));
    const map = { peers, shards: [] };
    let leader = 1;
    const call = vi.fn<() => Promise<object>>(async () => ({ changed: true }));
    const propose = vi.fn<() => Promise<never>>(async () => {
      leader = 2;
      throw new HoldfastError('NOT_LEADER', undefined, { detail: { leader } });
    });
    const registry = new Registry({
      self: 1,
      raft: { isLeader: () => leader === 1, leaderOf: () => leader, propose },
      shard: () => ({ state: { map } }),
      map: { current: map },
      peers: { to: () => ({ call }) },
      stopping: new AbortController().signal,
    } as unknown as RegistryOptions);
    let now = 0;
    const limits = { downAfterMs: 5_000, now: () => now, isClockInDoubt: () => false };
    const controller = new Controller({
      workers: new Workers(),
      registry,
      raft: { status: () => ({ term: 1 }) },
      map: { current: map },
      liveness: new Liveness(limits as LivenessOptions),
      groups: { reconcile: async () => {} },
      leadership: {
        reach: new OwnReach(),
        askFollowers: async () => {},
        leaveUnreachablePeer: async () => {},
        leaveFullDisk: async () => {},
      },
      log: { debug: () => {}, info: () => {}, warn: () => {} },
    } as unknown as ControllerOptions);
    controller.start();
    await vi.advanceTimersByTimeAsync(100);
    now += 6_000;
    await vi.advanceTimersByTimeAsync(2_000);
    await controller.close();
    expect(propose).toHaveBeenCalledTimes(1);
    expect(call).not.toHaveBeenCalled();
  });
});

it('a leader that was deposed and elected again within a round gives all a whole lease', async () => {
  vi.useFakeTimers();
  const map = { peers: [{ number: 2, state: 'up' }], shards: [] };
  const executeAsLeader = vi.fn<() => Promise<void>>(async () => {});
  let [now, term] = [0, 1];
  const limits = { downAfterMs: 5_000, now: () => now, isClockInDoubt: () => false };
  const controller = new Controller({
    workers: new Workers(),
    registry: { isLeader: true, applied: () => ({ map }), executeAsLeader },
    raft: { status: () => ({ term }) },
    liveness: new Liveness(limits as LivenessOptions),
    groups: { reconcile: async () => {} },
    leadership: {
      reach: new OwnReach(),
      askFollowers: async () => {},
      leaveUnreachablePeer: async () => {},
      leaveFullDisk: async () => {},
    },
    log: { info: () => {}, warn: () => {} },
  } as unknown as ControllerOptions);
  controller.start();
  await vi.advanceTimersByTimeAsync(100);
  // Heartbeats went to the leader of term 2.
  [now, term] = [6_000, 3];
  await vi.advanceTimersByTimeAsync(500);
  expect(executeAsLeader).not.toHaveBeenCalled();
  now += 6_000;
  await vi.advanceTimersByTimeAsync(500);
  await controller.close();
  expect(executeAsLeader).toHaveBeenCalledTimes(1);
});
