import { type Dirent, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Attachments } from '@holdfast/attachment';
import type { KeyedQueue } from '@holdfast/attachment/keyed-queue';
import { ENGINE_USE, MountCounts } from '@holdfast/attachment/mount-counts';
import { MountRoot } from '@holdfast/attachment/mount-root';
import { HoldfastError, LIMITS } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Catalogue } from './catalogue.ts';
import { VolumeDriver } from './driver.ts';
import { PATIENCE_MS } from './driver-parts.ts';
import { EngineApi } from './engine-api.ts';
import { STARTED_LATER } from './front/local-answers.ts';
import { GivenUpContainers } from './given-up-containers.ts';
import { LocalVolumes } from './local-volumes.ts';
import { Populating } from './populating.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { attachmentsIn } from './testing/attachments.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QuietLog } from './testing/quiet-log.ts';

/** Milliseconds after which the engine gives up a call. */
const ENGINE_MS = 60_000;

const filesNamed = (...names: string[]): Dirent[] =>
  names.map((name) => ({ name, isDirectory: () => false }) as Dirent);

class SilentMount extends MountRoot {
  override async requireFolder(volume: string): Promise<string> {
    return `/nowhere/${volume}`;
  }

  override async entriesOf(): Promise<Dirent[]> {
    return filesNamed('file');
  }

  override async isCopying(): Promise<boolean> {
    return false;
  }

  override async markCopying(): Promise<void> {}

  override flush(_volume: string, limitMs: number): Promise<void> {
    return new Promise((_, reject) => setTimeout(() => reject(new Error('no answer')), limitMs));
  }
}

describe('calls of the engine', () => {
  let folder: string;
  let driver: VolumeDriver;
  let mounts: MountCounts;
  let queue: KeyedQueue;
  let backend: MemoryBackend;
  let unsettled: number;
  let log: QuietLog;
  let attachments: Attachments;

  /** A container that has the volume since before the cluster's trouble. */
  async function running(volume: string, id: string): Promise<void> {
    const { trouble } = backend;
    backend.trouble = 'none';
    await backend.create(volume, {});
    await attachments.attach(volume, { id: ENGINE_USE });
    mounts.add(volume, id);
    backend.trouble = trouble;
  }

  beforeEach(() => {
    vi.useFakeTimers();
    folder = mkdtempSync(join(tmpdir(), 'holdfast-driver-'));
    log = new QuietLog();
    backend = new MemoryBackend();
    backend.trouble = 'silence';
    unsettled = 0;
    mounts = new MountCounts(join(folder, 'mounts.json'), 'boot', log);
    attachments = attachmentsIn(folder, {
      cluster: backend,
      engine: { mounts, view: undefined },
      log,
    });
    queue = attachments.queue;
    vi.spyOn(attachments.reconciliation, 'request').mockImplementation(() => {
      unsettled += 1;
    });
    const quorum = new QuorumWatch(backend);
    quorum.start();
    const givenUp = new GivenUpContainers(new EngineApi('/nowhere'), 'holdfast', log);
    vi.spyOn(givenUp, 'request').mockReturnValue();
    const mountRoot = new SilentMount('/nowhere');
    driver = new VolumeDriver({
      attachments,
      quorum,
      backend,
      catalogue: new Catalogue(backend, quorum, [join(folder, 'volumes.json')], log),
      mountRoot,
      populating: new Populating({ backend, mountRoot, engine: undefined, host: 'h1', log }),
      localVolumes: new LocalVolumes(new EngineApi('/nowhere')),
      host: 'h1',
      log,
      patienceMs: PATIENCE_MS,
      givenUp,
    });
  });
  afterEach(() => {
    vi.useRealTimers();
    rmSync(folder, { recursive: true });
  });

  it.each(['goes on', 'ends soon'])('notice a new database whose container %s', async (how) => {
    backend.trouble = 'none';
    const look = vi.spyOn(SilentMount.prototype, 'entriesOf');
    await driver.create('db', {});
    await driver.mount('db', 'c');
    await vi.advanceTimersByTimeAsync(1_000);
    look.mockResolvedValue(filesNamed('PG_VERSION'));
    if (how === 'ends soon') {
      vi.spyOn(SilentMount.prototype, 'flush').mockResolvedValueOnce();
      await driver.unmount('db', 'c');
    }
    await vi.advanceTimersByTimeAsync(ENGINE_MS);
    look.mockRestore();
    expect(log.events).toContain('volume.database');
  });

  it('store what a container wrote, though another one goes on with the volume', async () => {
    for (const id of ['a', 'b']) mounts.add('used', id);
    const flush = vi
      .spyOn(SilentMount.prototype, 'flush')
      .mockRejectedValueOnce(new Error('not stored'));
    await expect(driver.unmount('used', 'a')).rejects.toThrow('not stored');
    flush.mockRestore();
    expect(mounts.count('used')).toBe(1);
  });

  it('leave the count on disk for the next driver until all is stored', async () => {
    mounts.add('used', 'a');
    driver.unmount('used', 'a').catch(() => {});
    await vi.advanceTimersByTimeAsync(100);
    expect(new MountCounts(join(folder, 'mounts.json'), 'boot', log).count('used')).toBe(1);
  });

  it('take the count of an Unmount whose turn never came: the engine sends no second one', async () => {
    backend.trouble = 'none';
    await driver.create('v', {});
    for (const id of ['a', 'b']) await driver.mount('v', id);
    const ends = Promise.allSettled(['a', 'b'].map((id) => driver.unmount('v', id)));
    await vi.advanceTimersByTimeAsync(ENGINE_MS);
    expect((await ends).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
    expect([mounts.count('v'), (await backend.get('v'))?.inUseBy]).toEqual([0, []]);
  });

  it('store what a container wrote whose count was lost, but open no path outside', async () => {
    using flush = vi.spyOn(SilentMount.prototype, 'flush').mockResolvedValue();
    for (const name of ['used', '../etc']) await driver.unmount(name, 'a');
    expect(flush.mock.calls.map(([name]) => name)).toEqual(['used']);
  });

  it('grant a running container the Mount for `docker cp`, or else keep it counted', async () => {
    backend.trouble = 'outage';
    using _flush = vi.spyOn(SilentMount.prototype, 'flush').mockResolvedValue();
    using _folder = vi
      .spyOn(SilentMount.prototype, 'requireFolder')
      .mockRejectedValue(new Error('no answer'));
    await running('used', 'a');
    await expect(driver.mount('used', 'a')).rejects.toThrow('no answer'); // nothing is mounted
    using _fuse = vi.spyOn(SilentMount.prototype, 'isFuse').mockResolvedValue(true);
    expect(await driver.mount('used', 'a')).toBe('/nowhere/used');
    await driver.unmount('used', 'a');
    mounts.engineChanged();
    await expect(driver.mount('used', 'a')).rejects.toThrow('no answer');
    await driver.unmount('used', 'a');
    expect(mounts.count('used')).toBe(1);
  });

  it('keep the count of a running container when `docker cp` comes behind a slow Unmount', async () => {
    using _fuse = vi.spyOn(SilentMount.prototype, 'isFuse').mockResolvedValue(true);
    for (const id of ['runs', 'stops']) mounts.add('v', id);
    driver.unmount('v', 'stops').catch(() => {});
    // The engine may send the Unmount after a refusal too.
    const copy = Promise.allSettled([driver.mount('v', 'runs')]).then(() =>
      driver.unmount('v', 'runs'),
    );
    copy.catch(() => {});
    await vi.advanceTimersByTimeAsync(2 * ENGINE_MS);
    expect(mounts.count('v')).toBe(1);
  });

  it('refuse a Mount whose turn never came like any other in an outage', async () => {
    using _fuse = vi.spyOn(SilentMount.prototype, 'isFuse').mockResolvedValue(true);
    mounts.add('v', 'a');
    mounts.engineGone();
    void queue.run('v', () => new Promise(() => {}));
    const refused = driver.mount('v', 'a').catch(String);
    await vi.advanceTimersByTimeAsync(ENGINE_MS);
    expect(await refused).toContain(STARTED_LATER);
    expect(mounts.count('v')).toBe(2);
  });

  it.each(['engineChanged', 'engineGone'] as const)(
    'are not sure of an Unmount for a Mount that was waiting at %s',
    async (event) => {
      backend.volumes.set('v', { policy: {}, users: new Set() });
      const mounted = driver.mount('v', 'old');
      await vi.advanceTimersByTimeAsync(1_000);
      mounts[event]();
      backend.trouble = 'none';
      await vi.advanceTimersByTimeAsync(15_000);
      await mounted;
      await driver.mount('v', 'new');
      mounts.dropSuspects('v', ['driver']);
      expect([mounts.has('v', 'old'), mounts.has('v', 'new')]).toEqual([false, true]);
      expect(unsettled).toBe(1);
    },
  );

  it('go on after an import from a directory that never answers', async () => {
    backend.trouble = 'none';
    using look = vi.spyOn(LocalVolumes.prototype, 'directoryOf');
    look.mockReturnValue(new Promise(() => {}));
    driver.create('v', { import: 'old' }).catch(() => {});
    await vi.advanceTimersByTimeAsync(ENGINE_MS);
    const again = driver.create('v', {}).catch(String);
    await vi.advanceTimersByTimeAsync(ENGINE_MS);
    expect([look.mock.calls.length, await again]).toEqual([1, undefined]);
  });

  it('say soon which hosts are missing, when the cluster can decide nothing', async () => {
    backend.missing = 'h2 and h3 cannot be reached';
    await vi.advanceTimersByTimeAsync(2_000);
    await running('used', 'c0');
    vi.spyOn(SilentMount.prototype, 'requireFolder').mockReturnValueOnce(new Promise(() => {}));
    const acts = [
      () => driver.mount('used', 'c1'),
      () => driver.unmount('used', 'c0'),
      () => driver.get('v'),
      () => driver.create('v', {}),
      () => driver.mount('v', 'c1'),
      () => driver.remove('v'),
    ];
    for (const act of acts) {
      const call = act().catch((error: unknown) => error);
      await vi.advanceTimersByTimeAsync(1_000);
      expect(await call).toMatchObject({
        code: 'NO_QUORUM',
        message: expect.stringContaining(backend.missing),
      });
    }
  });

  it('name the host that has taken a volume over, though a mount of before is still counted', async () => {
    backend.trouble = 'outage';
    await running('v', 'old');
    vi.spyOn(SilentMount.prototype, 'requireFolder').mockRejectedValueOnce(
      new HoldfastError('EBUSY'),
    );
    backend.attach = () => Promise.reject(new HoldfastError('EBUSY', 'in use on h2'));
    await expect(driver.mount('v', 'c1')).rejects.toThrow('in use on h2');
  });

  it('start a container though the hosts that are left take long to choose a leader', async () => {
    backend.volumes.set('db', { policy: {}, users: new Set() });
    const mounted = driver.mount('db', 'c').catch(String);
    await vi.advanceTimersByTimeAsync(15_000);
    backend.trouble = 'none';
    await vi.advanceTimersByTimeAsync(15_000);
    expect(await mounted).toBe('/nowhere/db');
  });

  it('remove a volume though a host that has just died had it cached', async () => {
    backend.trouble = 'none';
    await driver.create('v', {});
    const remove = backend.remove.bind(backend);
    backend.remove = async (name) => {
      // A new leader begins the lease again.
      await new Promise((resolve) => setTimeout(resolve, 3_000 + LIMITS.sessionLeaseMs));
      return remove(name);
    };
    const removed = driver.remove('v').catch(String);
    await vi.advanceTimersByTimeAsync(ENGINE_MS);
    expect(await removed).toBeUndefined();
  });

  it('succeed as soon as the cluster is back, whatever was known of it', async () => {
    backend.missing = 'h2 cannot be reached';
    await vi.advanceTimersByTimeAsync(2_000);
    backend.trouble = 'none';
    await driver.create('v', {});
    expect(await driver.mount('v', 'c1')).toBe('/nowhere/v');
  });

  it.each([
    ['Create', () => driver.create('v', { size: '1G' })],
    ['Mount', () => driver.mount('v', 'c1')],
    ['Unmount', () => driver.unmount('v', 'c1')],
    ['Remove', () => driver.remove('v')],
  ])(
    'end before it gives up when nothing answers: %s, also behind others for the same volume',
    async (call, act) => {
      if (call === 'Unmount') mounts.add('v', 'c1');
      let ended = 0;
      const end = (): void => {
        ended += 1;
      };
      const before = queue.run('v', () => new Promise((resolve) => setTimeout(resolve, 25_000)));
      const calls = [before, act(), act()].map((one: Promise<unknown>) => one.then(end, end));
      await vi.advanceTimersByTimeAsync(ENGINE_MS - 5_000);
      expect(ended).toBe(calls.length);
    },
  );

  it('tell where a removed volume is, also when a new one takes its name', async () => {
    backend.trouble = 'none';
    await driver.create('v', {});
    await driver.remove('v');
    expect(log.events).toEqual(['volume.removed']);
    await driver.create('v', {});
    await driver.create('w', {});
    await vi.waitFor(() => expect(log.events).toEqual(['volume.removed', 'volume.older-in-trash']));
  });

  it('see that a volume in use here was released from this host', async () => {
    backend.trouble = 'none';
    await backend.create('v', {});
    await backend.attach('v', 'h1');
    mounts.add('v', 'c1');
    await driver.get('v');
    expect(unsettled).toBe(0);
    await backend.detach('v', 'h1');
    await driver.get('v');
    await driver.list();
    expect(unsettled).toBe(2);
    mounts.release('v', 'c1');
    await driver.get('v');
    expect(unsettled).toBe(2);
  });

  it('attach a new volume that has the name of one which was released from this host', async () => {
    backend.trouble = 'none';
    await driver.create('v', {});
    await driver.mount('v', 'old');
    backend.volumes.set('v', { policy: {}, users: new Set() });
    await driver.mount('v', 'new');
    expect(await backend.get('v')).toMatchObject({ inUseBy: ['h1'] });
  });

  it('start a further container while the list of volumes cannot be asked', async () => {
    backend.trouble = 'outage';
    await running('v', 'old');
    expect(await driver.mount('v', 'new')).toBe('/nowhere/v');
    expect(unsettled).toBe(1);
  });

  const filling = (hasFailed: boolean, isClaimed: boolean): void => {
    const text = hasFailed ? 'restore failed: no such backup' : 'restoring, 43 %';
    const incomplete = { text, hasFailed, isClaimed };
    Object.assign(backend.volumes.get('v') ?? {}, { incomplete });
  };
  const fills = (): number => backend.calls.filter((call) => call === 'fill v').length;

  it('make a volume from a backup at once, and wait for it in time for the engine', async () => {
    backend.trouble = 'none';
    await driver.create('v', { 'from-backup': 'r:v@then' });
    expect(backend.calls).toContain('restore v r:v@then');
    expect(fills()).toBe(1);
    filling(false, true);
    const early = driver.mount('v', 'c1').catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(ENGINE_MS - 5_000);
    expect(await early).toMatchObject({
      code: 'EBUSY',
      message: expect.stringMatching(/restoring, 43 %; ask again later/),
    });
    expect(fills()).toBe(1);
    const late = driver.mount('v', 'c1');
    await vi.advanceTimersByTimeAsync(1_000);
    filling(false, false); // who filled it has died
    await vi.advanceTimersByTimeAsync(1_000);
    expect(fills()).toBeGreaterThan(1);
    Object.assign(backend.volumes.get('v') ?? {}, { incomplete: undefined });
    await vi.advanceTimersByTimeAsync(1_000);
    expect(await late).toBe('/nowhere/v');
    expect(mounts.count('v')).toBe(1);
  });

  it('start no container on a marked volume, whether or not this host uses it', async () => {
    backend.trouble = 'none';
    await driver.create('v', {});
    const mark = (refusal?: string) => Object.assign(backend.volumes.get('v') ?? {}, { refusal });
    mark('partly overwritten');
    await expect(driver.mount('v', 'c1')).rejects.toThrow('partly overwritten');
    expect(backend.calls).not.toContain('attach v');
    mark();
    await driver.mount('v', 'c1');
    mark('partly overwritten');
    await expect(driver.mount('v', 'c2')).rejects.toThrow('partly overwritten');
    expect(mounts.count('v')).toBe(1);
  });

  it.each([
    ['soon when the other host lives', false, 10_000],
    ['in time for the engine when it may have died', true, ENGINE_MS - 5_000],
  ])('are refused a volume that another host uses %s', async (_, isSilent, withinMs) => {
    backend.trouble = 'none';
    await driver.create('v', {});
    const volume = backend.volumes.get('v')!;
    volume.usedBy = { host: 'h2', isSilent };
    const refused = driver.mount('v', 'c1').catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(withinMs);
    expect(await refused).toMatchObject({ code: 'EBUSY', message: "'v' is in use on h2" });
    expect(mounts.count('v')).toBe(0);
    const late = driver.mount('v', 'c1');
    await vi.advanceTimersByTimeAsync(3_000);
    volume.usedBy = undefined;
    await vi.advanceTimersByTimeAsync(1_000);
    expect(await late).toBe('/nowhere/v');
  });

  it('are made from a backup also when the cluster does not answer any more after that', async () => {
    backend.trouble = 'none';
    backend.get = () => Promise.reject(new HoldfastError('NO_QUORUM'));
    await driver.create('v', { 'from-backup': 'r:v' });
    expect(fills()).toBe(1);
  });

  it('tell at once why a volume could not be filled', async () => {
    backend.trouble = 'none';
    await driver.create('v', { 'from-backup': 'r:v' });
    filling(true, false);
    await expect(driver.mount('v', 'c1')).rejects.toMatchObject({
      code: 'CONFLICT',
      message: expect.stringMatching(/no such backup; create it again .* or remove it/),
    });
    expect(mounts.count('v')).toBe(0);
    await driver.remove('v');
  });
});
