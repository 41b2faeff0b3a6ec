/** The leader and the drivers' agents together, with the containers in memory. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HOOK_TIMES, HoldfastError, type VolumeNumber } from '@holdfast/protocol';
import { type RegistryChange, RegistryState } from '@holdfast/registry';
import { unlessAborted, Workers } from '@holdfast/runtime';
import { withHooks } from '@holdfast/schedule';
import { pino } from 'pino';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { HookContainer } from '../../packages/attachment/src/hooks/containers.ts';
import { HookAgent } from '../../packages/attachment/src/hooks/hook-agent.ts';
import { HookRequests } from '../../packages/control/src/jobs/hook-requests.ts';

const V = 1 as VolumeNumber;
const log = pino({ level: 'silent' }) as never;
const BOTH = { 'holdfast.hook.pre': '["pre"]', 'holdfast.hook.post': '["post"]' };
const PATIENT = { timeout: 30_000 };

/** One volume, which is attached to the hosts a and b. */
class World {
  readonly state = new RegistryState();
  readonly folder = mkdtempSync(join(tmpdir(), 'holdfast-hooks-'));
  /** What has run, such as 'pre a', and the snapshots among it. */
  readonly ran: string[] = [];
  /** What it throws, the engine throws. */
  beforeExec: (word: string) => void = () => {};
  aheadMs = 0;
  readonly leader = new HookRequests({
    log,
    clock: () => performance.now() + this.aheadMs,
    registry: {
      isLeader: true,
      assertLeader: () => {},
      applied: () => this.state,
      execute: async (change) => this.change(change),
    },
  });

  constructor() {
    onTestFinished(() => rmSync(this.folder, { recursive: true }));
    const addresses = { grpcAddress: 'a:1', wireAddress: 'a:2', adminAddress: 'a:3' };
    const names = { name: 'a', zone: 'a', discoveryAddress: '' };
    const peer = { ...names, ...addresses, weight: 1, incarnation: '0'.repeat(32) };
    const cluster = { clusterId: 'c', name: 't', volumeShards: 1, serial: '1', level: 3 };
    this.change({ op: 'init-cluster', ...cluster, peer });
    this.change({ op: 'create-volume', name: 'v', policy: {} });
    this.change({ op: 'volume-ready', volume: V });
    for (const host of ['a', 'b']) this.change({ op: 'attach', name: 'v', host });
  }

  change(change: RegistryChange) {
    const result = this.state.apply({
      v: 1,
      id: randomUUID(),
      time: new Date().toISOString(),
      change,
    });
    if (result.ok) return result.answer;
    throw new Error(result.message);
  }

  /** Starts the driver of a host that has one container. */
  driver(host: string, labels: HookContainer['labels'], mayWrite = true): HookAgent {
    const container = { id: host, name: `container ${host}`, labels };
    const agent = new HookAgent({
      host,
      log,
      path: join(this.folder, host),
      workers: new Workers(),
      cluster: {
        poll: (report, signal) =>
          unlessAborted(
            this.leader.poll(report, () => mayWrite),
            signal,
          ).then((orders) => orders ?? Promise.reject(signal.reason)),
      },
      containers: {
        hasVolumes: () => true,
        usersOf: async () => [container],
        find: async () => container,
        exec: async (_, { words: [word = ''] }) => {
          this.beforeExec(word);
          this.ran.push(`${word} ${host}`);
          return { status: word === 'false' ? 1 : 0, output: 'a secret' };
        },
      },
    });
    agent.start();
    onTestFinished(() => agent.close());
    return agent;
  }

  snapshot(take = async (): Promise<unknown> => this.ran.push('snapshot')): Promise<unknown> {
    const id = randomUUID();
    return withHooks([(step) => this.leader.ask({ id, volume: V, step })], take);
  }

  readonly hooks = () => this.state.volume(V)?.hooks;
}

describe('hooks', PATIENT, () => {
  it('run on all hosts, also around a snapshot that fails, and a failure is noted without its output', async () => {
    const world = new World();
    world.driver('a', BOTH);
    world.driver('b', { ...BOTH, 'holdfast.hook.post': '["false"]' });
    const taken = world.snapshot(() => Promise.reject(new Error(world.ran.toSorted().join())));
    await expect(taken).rejects.toThrow(/^pre a,pre b$/);
    await expect.poll(world.hooks, PATIENT).toMatchObject({
      hosts: ['a', 'b'],
      failure: 'on b, the post hook of container b ended with status 1',
    });
    expect(world.ran).toContain('post a');
  });

  it('leave no record of a volume without any, and do not ask a host that only reads', async () => {
    const world = new World();
    world.driver('a', {});
    world.driver(
      'b',
      { 'holdfast.hook.pre': '["false"]', 'holdfast.hook.on-error': 'fail' },
      false,
    );
    await world.snapshot();
    expect([world.ran, world.hooks()]).toEqual([['snapshot'], undefined]);
  });

  it('are owed through a restart of the driver while the engine is away', async () => {
    const world = new World();
    const first = world.driver('a', BOTH);
    world.driver('b', {});
    world.beforeExec = (word) => {
      if (word === 'post') throw new HoldfastError('UNREACHABLE', 'no engine');
    };
    await world.snapshot();
    await expect.poll(() => world.hooks()?.failure, PATIENT).toMatch(/no engine.*tried again/);
    await first.close();
    world.beforeExec = () => {};
    world.driver('a', BOTH);
    await expect.poll(() => world.ran, PATIENT).toEqual(['pre a', 'snapshot', 'post a']);
  });

  it('are missed when the driver that had them is gone, and the snapshot is taken', async () => {
    const world = new World();
    const driver = world.driver('a', BOTH);
    world.driver('b', {});
    await world.snapshot();
    await expect.poll(world.hooks, PATIENT).toEqual({ hosts: ['a'] });
    await driver.close();
    const taken = world.snapshot();
    world.aheadMs += HOOK_TIMES.silentMs - 1_000;
    await taken;
    await expect
      .poll(() => world.hooks()?.failure, PATIENT)
      .toBe('no hook has run on a: its driver does not answer');
    expect(world.ran).toEqual(['pre a', 'snapshot', 'post a', 'snapshot']);
  });
});
