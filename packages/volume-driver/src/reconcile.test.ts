import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MountCounts } from '@holdfast/attachment/mount-counts';
import type { Reconciliation } from '@holdfast/attachment/reconcile';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { EngineClient } from './engine.ts';
import { EngineApi } from './engine-api.ts';
import { attachmentsIn } from './testing/attachments.ts';
import { FakeEngine } from './testing/fake-engine.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QuietLog } from './testing/quiet-log.ts';

describe('reconciliation', () => {
  let folder: string;
  let engine: FakeEngine;
  let backend: MemoryBackend;
  let mounts: MountCounts;
  let reconciliation: Reconciliation;
  const log = new QuietLog();
  const openMounts = (): MountCounts => new MountCounts(join(folder, 'mounts.json'), 'boot', log);
  const assemble = (): Reconciliation => {
    const engineClient = new EngineClient(new EngineApi(join(folder, 'docker.sock')), 'holdfast');
    const view = () => engineClient.view();
    return attachmentsIn(folder, { cluster: backend, engine: { mounts, view }, log })
      .reconciliation;
  };
  const users = (): string[] => [...(backend.volumes.get('v')?.users ?? [])];

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'holdfast-reconcile-'));
    engine = new FakeEngine(join(folder, 'docker.sock'), 'holdfast');
    await engine.start();
    backend = new MemoryBackend();
    await backend.create('v', {});
    await backend.attach('v', 'h1');
    mounts = openMounts();
    mounts.add('v', 'a');
    reconciliation = assemble();
  });
  afterEach(async () => {
    await reconciliation.close();
    await engine.stop();
    rmSync(folder, { recursive: true });
  });

  it('leaves certain counts alone, used or not', async () => {
    expect(await reconciliation.runOnce()).toBe(true);
    expect(await reconciliation.runOnce()).toBe(true);
    expect([mounts.count('v'), users()]).toEqual([1, ['h1']]);
  });

  it('drops at once the counts of an engine that died, and detaches', async () => {
    mounts.engineChanged();
    expect(await reconciliation.runOnce()).toBe(true);
    expect([mounts.count('v'), users()]).toEqual([0, []]);
  });

  it('keeps the callers of the new engine', async () => {
    mounts.engineChanged();
    mounts.add('v', 'b');
    await reconciliation.runOnce();
    expect([mounts.count('v'), users()]).toEqual([1, ['h1']]);
  });

  it('keeps them under live restore while their container runs', async () => {
    engine.hasLiveRestore = true;
    engine.running.add('v');
    mounts.engineChanged();
    await reconciliation.runOnce();
    await reconciliation.runOnce();
    expect(mounts.count('v')).toBe(1);
    engine.running.clear();
    await reconciliation.runOnce();
    expect(mounts.count('v')).toBe(1);
    await reconciliation.runOnce();
    expect([mounts.count('v'), users()]).toEqual([0, []]);
  });

  it('drops after a restart of the driver what is idle at two looks', async () => {
    mounts = openMounts();
    reconciliation = assemble();
    expect(await reconciliation.runOnce()).toBe(false);
    expect(mounts.count('v')).toBe(1);
    expect(await reconciliation.runOnce()).toBe(true);
    expect([mounts.count('v'), users()]).toEqual([0, []]);
  });

  it('takes the second look soon when the last container of a suspect volume has ended', async () => {
    const soon = vi.spyOn(reconciliation, 'request');
    mounts.engineGone();
    await reconciliation.runOnce();
    engine.running.add('v');
    await reconciliation.runOnce();
    expect(soon).not.toHaveBeenCalled();
    engine.running.clear();
    await reconciliation.runOnce();
    expect(soon).toHaveBeenCalledOnce();
  });

  it('changes nothing while the engine does not answer', async () => {
    mounts.engineChanged();
    await engine.stop();
    expect(await reconciliation.runOnce()).toBe(false);
    expect([mounts.count('v'), users()]).toEqual([1, ['h1']]);
    await engine.start();
  });

  it('has a volume from before a boot given back, though the engine does not answer', async () => {
    await backend.create('before', {});
    await backend.attach('before', 'h1');
    const view = () => Promise.reject(new Error('no engine'));
    const watch = attachmentsIn(folder, {
      cluster: backend,
      engine: { mounts, view },
      log,
    }).watch();
    await vi.waitFor(() => expect(backend.volumes.get('before')?.users.size).toBe(0), {
      timeout: 240_000,
    });
    await watch.close();
    expect(users()).toEqual(['h1']);
  });

  it('makes good later what the cluster could not be told', async () => {
    mounts.release('v', 'a');
    backend.trouble = 'outage';
    expect(await reconciliation.runOnce()).toBe(false);
    backend.trouble = 'none';
    expect(users()).toEqual(['h1']);
    expect(await reconciliation.runOnce()).toBe(true);
    expect(users()).toEqual([]);
  });

  it('detaches what is not recorded yet, when a try to attach may still be on its way', async () => {
    mounts.release('v', 'a');
    await reconciliation.runOnce();
    const detach = vi.spyOn(backend, 'detach');
    vi.spyOn(backend, 'isInDoubt').mockReturnValueOnce(true);
    await reconciliation.runOnce();
    await reconciliation.runOnce();
    expect(detach).toHaveBeenCalledOnce();
  });

  it('attaches what is in use and not recorded, and never touches other hosts', async () => {
    await backend.detach('v', 'h1');
    await backend.attach('v', 'h2');
    await reconciliation.runOnce();
    expect(users()).toEqual(['h2', 'h1']);
    mounts.release('v', 'a');
    await reconciliation.runOnce();
    expect(users()).toEqual(['h2']);
  });

  it('looks again soon at a container that it has seen while that was ending', async () => {
    const request = vi.spyOn(reconciliation, 'request').mockReturnValue();
    engine.running.add('v');
    mounts.release('v', 'a');
    await backend.detach('v', 'h1');
    expect(await reconciliation.runOnce()).toBe(false);
    expect(await reconciliation.runOnce()).toBe(false);
    expect(request).toHaveBeenCalledOnce();
    engine.running.clear();
    expect(await reconciliation.runOnce()).toBe(true);
    expect(users()).toEqual([]);
  });

  it('tells of a volume in use here that was released and removed', async () => {
    await reconciliation.runOnce();
    expect(log.events).not.toContain('volume.gone');
    await backend.detach('v', 'h1');
    await backend.remove('v');
    await reconciliation.runOnce();
    expect(log.events).toContain('volume.gone');
    expect(mounts.count('v')).toBe(1);
  });

  it('comes in time, however often it is asked for', async () => {
    mounts.release('v', 'a');
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    try {
      for (let second = 0; second < 4; second++) {
        reconciliation.request();
        await vi.advanceTimersByTimeAsync(1_000);
      }
    } finally {
      vi.useRealTimers();
    }
    await vi.waitFor(() => expect(users()).toEqual([]), { timeout: 240_000 });
  });
});
