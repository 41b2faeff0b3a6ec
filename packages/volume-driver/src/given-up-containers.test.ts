import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HoldfastError } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { EngineApi } from './engine-api.ts';
import { GivenUpContainers } from './given-up-containers.ts';
import { FakeEngine } from './testing/fake-engine.ts';
import { QuietLog } from './testing/quiet-log.ts';

const ABSENT =
  'get v: error while checking if volume "v" exists in driver "holdfast": error looking up volume plugin holdfast: plugin "holdfast" not found';

const PATIENCE = { timeout: 60_000 };

describe('containers that the engine gave up', () => {
  let folder: string;
  let engine: FakeEngine;
  let containers: GivenUpContainers;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'holdfast-driver-'));
    const path = join(folder, 'docker.sock');
    engine = new FakeEngine(path, 'holdfast');
    await engine.start();
    containers = new GivenUpContainers(new EngineApi(path), 'holdfast', new QuietLog());
  });
  afterEach(async () => {
    await containers.close();
    await engine.stop();
    rmSync(folder, { recursive: true });
  });

  it('start when the driver was absent and a restart policy asks for it, and no others', async () => {
    engine.stopped.set('kept', { policy: 'always', error: ABSENT });
    engine.stopped.set('once', { policy: 'no', error: ABSENT });
    engine.stopped.set('ended', { policy: 'unless-stopped', error: '' });
    engine.stopped.set('broken', { policy: 'always', error: 'no such file: /bin/nothing' });
    containers.request();
    await expect.poll(() => engine.stopped.size, PATIENCE).toBe(3);
    await containers.close();
    expect(engine.asked.filter((path) => path.endsWith('/start'))).toEqual([
      '/containers/kept/start',
    ]);
  });

  it('start, too, when the driver is a managed plugin, whose name has a tag for the engine', async () => {
    await engine.stop();
    engine = new FakeEngine(join(folder, 'docker.sock'), 'holdfast:latest');
    await engine.start();
    engine.stopped.set('kept', { policy: 'always', error: ABSENT });
    containers.request();
    await expect.poll(() => engine.stopped.size, PATIENCE).toBe(0);
  });

  it('are tried again while the cluster cannot be reached, which their errors promise', async () => {
    const told = containers.noted(new HoldfastError('NO_QUORUM', 'two hosts are missing'));
    expect(String(told)).toMatch(/two hosts are missing; .*started again/);
    engine.failures.push(String(told));
    engine.stopped.set('early', { policy: 'unless-stopped', error: String(told) });
    await expect.poll(() => engine.stopped.size, PATIENCE).toBe(0);
  });

  it('are looked for again when a busy engine has not listed them in time', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    using call = vi.spyOn(EngineApi.prototype, 'call');
    call.mockRejectedValueOnce(new HoldfastError('DEADLINE')).mockResolvedValue([]);
    containers.request();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(call).toHaveBeenCalledTimes(2);
  });

  it('are promised nothing when the cause is no outage', () => {
    const refusal = new HoldfastError('CONFLICT', 'in use on h2');
    expect(containers.noted(refusal)).toBe(refusal);
  });
});
