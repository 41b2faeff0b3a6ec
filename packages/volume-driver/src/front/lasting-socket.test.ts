import { once } from 'node:events';
import { existsSync, linkSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { callPlugin } from '../testing/plugin-client.ts';
import { callServer, HEARTBEAT, json, type PluginCall } from './calls.ts';
import { LastingSocket } from './lasting-socket.ts';
import { CATALOGUE_FILE, MOUNT, UNMOUNT } from './local-answers.ts';
import { SocketName, type SocketPaths } from './socket-name.ts';

let folder: string;
let paths: SocketPaths;
let lasting: LastingSocket;

const ask = async (call: string, document = {}, at = paths.lasting) =>
  (await callPlugin(at, call, document)).body;

/** In the place of `holdfast run`: notes the calls, and grants all. `before` may hold each up. */
async function listen(path: string, before = async (_call: PluginCall) => {}): Promise<string[]> {
  const heard: string[] = [];
  const server = callServer(async (call) => {
    await before(call);
    if (call.path !== HEARTBEAT.path) heard.push(`${call.path} ${call.body}`);
    return json({ Mountpoint: path });
  });
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(path), 'listening');
  return heard;
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'holdfast-lasting-'));
  const at = (name: string): string => join(folder, name);
  paths = { name: at('holdfast.sock'), lasting: at('lasting'), front: at('front') };
  const content = [{ name: 'old', createdAt: '2026-01-01T00:00:00Z' }];
  writeFileSync(at(CATALOGUE_FILE), JSON.stringify({ content }));
  lasting = new LastingSocket(paths.front, [folder]);
  await lasting.listen(paths.lasting);
});
afterEach(() => {
  lasting.close();
  rmSync(folder, { recursive: true });
});

describe('the socket that lives on', () => {
  it('answers while Holdfast is stopped, and tells it later what the engine does not say again', async () => {
    expect(await ask('/VolumeDriver.List')).toMatchObject({ Volumes: [{ Name: 'old' }] });
    expect((await ask('/VolumeDriver.Get', { Name: 'new' }))['Err']).toMatch(/stopped or paused/);
    expect((await ask(MOUNT, { ID: 'refused' }))['Err']).toMatch(/is started again as soon as/);
    await ask(UNMOUNT, { ID: 'ended' });
    expect(await ask('/Plugin.Activate')).toEqual({ Implements: ['VolumeDriver'] });
    // The Unmount is slow: it ends when the next Mount has waited for some heartbeats.
    const [back, waited] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let signs = 0;
    const heard = await listen(paths.front, async ({ path }) => {
      if (path === MOUNT || ++signs === 8) waited.resolve();
      if (path !== UNMOUNT) return;
      back.resolve();
      await waited.promise;
    });
    await back.promise;
    expect(await ask(MOUNT, { ID: 'next' })).toEqual({ Mountpoint: paths.front });
    expect(heard).toEqual([
      `${UNMOUNT} {"ID":"ended"}`,
      '/Plugin.Activate {}',
      `${MOUNT} {"ID":"next"}`,
    ]);
  });

  it('answers while Holdfast is paused, sends it nothing that was refused, and takes back what it grants too late', async () => {
    const [thawed, undone] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let isPaused = false;
    const heard = await listen(paths.front, async ({ path }) => {
      isPaused ||= path === MOUNT;
      if (isPaused) await thawed.promise;
      if (path === UNMOUNT) undone.resolve();
    });
    expect((await ask(MOUNT, { ID: 'late' }))['Err']).toMatch(/stopped or paused/);
    expect((await ask('/VolumeDriver.Remove', { Name: 'old' }))['Err']).toMatch(/or paused/);
    thawed.resolve();
    await undone.promise;
    await ask('/VolumeDriver.List');
    expect(heard).toEqual([
      `${MOUNT} {"ID":"late"}`,
      `${UNMOUNT} {"ID":"late"}`,
      '/VolumeDriver.List {}',
    ]);
  });

  it('waits for a slow answer as long as Holdfast lives', async () => {
    const late = Promise.withResolvers<void>();
    let signs = 0;
    await listen(paths.front, async ({ path }) => {
      if (path === MOUNT) await late.promise;
      else if (++signs === 20) late.resolve();
    });
    expect(await ask(MOUNT)).toEqual({ Mountpoint: paths.front });
  });
});

describe('the name at which Docker looks', () => {
  const isLasting = async (): Promise<boolean> =>
    'Implements' in (await ask('/Plugin.Activate', {}, paths.name));

  it("is the lasting socket's while that is served, and else that of 'holdfast run'", async () => {
    await listen(paths.front);
    const [ofFront, ofLasting] = [new SocketName(paths, 'front'), new SocketName(paths, 'lasting')];
    await ofFront.take();
    expect(await isLasting()).toBe(false);
    await ofLasting.take();
    await ofFront.take();
    ofFront.giveUp();
    expect(await isLasting()).toBe(true);
    lasting.close();
    linkSync(paths.name, paths.lasting); // as if it were killed: its files stay
    await ofFront.take();
    expect(await isLasting()).toBe(false);
    ofFront.giveUp();
    expect(existsSync(paths.name)).toBe(false);
  });

  it('is not taken from another driver', async () => {
    await listen(paths.name);
    await expect(new SocketName(paths, 'lasting').take()).rejects.toThrow(
      'Holdfast is running already',
    );
  });
});
