import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import {
  createServer,
  type IncomingMessage,
  request,
  type Server,
  type ServerResponse,
} from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type RunningVolumeDriver, startVolumeDriver } from '../start.ts';
import { MemoryBackend } from '../testing/memory-backend.ts';
import { callPlugin } from '../testing/plugin-client.ts';
import { QuietLog } from '../testing/quiet-log.ts';
import { DriverFront, type DriverFrontOptions } from './driver-front.ts';

async function nextCall(server: Server) {
  const [asked, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse];
  return { path: asked.url, body: await text(asked), response };
}

describe('the socket in front of the volume driver', () => {
  let folder: string;
  let driverPath: string;
  let backend: MemoryBackend;
  let log: QuietLog;
  let front: DriverFront;
  let driver: RunningVolumeDriver;

  async function startDriver(): Promise<void> {
    const places = { stateDirectory: folder, socketPath: driverPath, engineSocket: '' };
    driver = await startVolumeDriver({ backend, host: 'h1', log, ...places });
  }
  async function startFront(options: Partial<DriverFrontOptions> = {}): Promise<void> {
    front = new DriverFront({ driverPath, stateDirectories: [folder], ...options });
    await front.listen(join(folder, 'front.sock'));
  }
  const ask = async (call: string, document = {}): Promise<Record<string, unknown>> =>
    (await callPlugin(join(folder, 'front.sock'), call, document)).body;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'holdfast-front-'));
    driverPath = join(folder, 'driver.sock');
    backend = new MemoryBackend();
    log = new QuietLog();
    await startDriver();
    await callPlugin(driverPath, '/VolumeDriver.Create', { Name: 'old' });
    await driver.close();
  });
  afterEach(async () => {
    front.close();
    await driver.close();
    rmSync(folder, { recursive: true });
  });

  it('gives errors to Docker with status 200, and to Podman, which would take that for success, with 500', async () => {
    await Promise.all([startFront(), startDriver()]);
    const socketPath = join(folder, 'front.sock');
    const asPodman = async (Name: string) => {
      const asked = request({
        socketPath,
        method: 'POST',
        path: '/VolumeDriver.Get',
        agent: false,
      });
      const [response] = (await once(asked.end(JSON.stringify({ Name })), 'response')) as [
        IncomingMessage,
      ];
      return { status: response.statusCode, body: JSON.parse(await text(response)) as object };
    };
    const refused = await callPlugin(socketPath, '/VolumeDriver.Get', { Name: 'absent' });
    expect(refused).toMatchObject({
      status: 200,
      body: { Err: expect.stringContaining('absent') },
    });
    expect(await asPodman('absent')).toEqual({ status: 500, body: refused.body });
    expect(await asPodman('old')).toMatchObject({ status: 200, body: { Volume: { Name: 'old' } } });
  });

  it('answers an engine that boots, and keeps for the driver what only that knows', async () => {
    await startFront();
    await backend.create('elsewhere', {});
    expect(await ask('/Plugin.Activate')).toEqual({ Implements: ['VolumeDriver'] });
    const unknown = ask('/VolumeDriver.Get', { Name: 'elsewhere' });
    expect(await ask('/VolumeDriver.Get', { Name: 'old' })).toMatchObject({
      Volume: { Name: 'old' },
    });
    await startDriver();
    expect(await unknown).toMatchObject({ Volume: { Name: 'elsewhere' } });
    expect(log.events).toContain('engine.activated');
  });

  it('answers for a driver that stands still, has it replaced, and gives its calls to the next', async () => {
    const frozen = createServer().listen(driverPath);
    await once(frozen, 'listening');
    const stuck = Promise.withResolvers<void>();
    await startFront({ driver: { tickMs: 10, isBusy: () => false, replace: stuck.resolve } });
    const created = ask('/VolumeDriver.Create', { Name: 'new' });
    expect(await ask('/VolumeDriver.List')).toMatchObject({ Volumes: [{ Name: 'old' }] });
    await stuck.promise;
    frozen.close().closeAllConnections();
    await startDriver();
    expect(await created).toEqual({});
    expect(backend.volumes.has('new')).toBe(true);
  });

  it('does not hold up an engine that boots, and takes back what the driver grants too late', async () => {
    const engineSocket = join(folder, 'engine.sock');
    await using booting = createServer().listen(engineSocket);
    await using slow = createServer().listen(driverPath);
    await Promise.all([once(booting, 'listening'), once(slow, 'listening')]);
    const ping = nextCall(booting);
    await startFront({ engineSocket });
    const mount = nextCall(slow);
    const refused = await ask('/VolumeDriver.Mount', { Name: 'old', ID: 'a' });
    expect(refused['Err']).toMatch(/Docker has started before.*is started again as soon as/);
    (await mount).response.end('{"Mountpoint":"/mnt/cluster/old"}');
    const { response, ...undone } = await nextCall(slow);
    response.end('{}');
    expect(undone).toEqual({ path: '/VolumeDriver.Unmount', body: '{"Name":"old","ID":"a"}' });

    // Once the engine has booted, a container waits for longer than a question does.
    (await ping).response.end('OK');
    const waiting = ask('/VolumeDriver.Mount', { Name: 'old', ID: 'b' });
    const second = await nextCall(slow);
    const [list] = await Promise.all([nextCall(slow), ask('/VolumeDriver.List')]);
    list.response.end('{}');
    second.response.end('{"Mountpoint":"/mnt/cluster/old"}');
    expect(await waiting).toEqual({ Mountpoint: '/mnt/cluster/old' });
  });

  it('refuses changes when the driver stays away, and still finds it later', async () => {
    await startFront({ patienceMs: 0 });
    const refused = await ask('/VolumeDriver.Mount', { Name: 'old', ID: 'a' });
    expect(refused['Err']).toMatch(/has not started.*is started again as soon as/);
    await startDriver();
    expect(await ask('/VolumeDriver.Remove', { Name: 'old' })).toEqual({});
  });
});
