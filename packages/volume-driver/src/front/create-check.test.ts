import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type RunningVolumeDriver, startVolumeDriver } from '../start.ts';
import { MemoryBackend } from '../testing/memory-backend.ts';
import { callPlugin } from '../testing/plugin-client.ts';
import { QuietLog } from '../testing/quiet-log.ts';
import { callServer } from './calls.ts';
import { CreateCheck } from './create-check.ts';

const BEFORE = '/AuthZPlugin.AuthZReq';
const ALLOWED = { Allow: true };

let folder: string;
let backend: MemoryBackend;
let driver: RunningVolumeDriver;

/** What an engine tells of `docker volume create -d holdfast -o replicas=1 data`, but for what is given. */
function create(more: object = {}, RequestUri = '/v1.50/volumes/create'): object {
  const asked = { Name: 'data', Driver: 'holdfast', DriverOpts: { replicas: '1' }, ...more };
  const RequestBody = Buffer.from(JSON.stringify(asked)).toString('base64');
  return { RequestMethod: 'POST', RequestUri, RequestBody };
}

async function listen(waitMs = 60_000, front = 'driver') {
  const check = new CreateCheck(join(folder, front), waitMs);
  const socket = join(folder, `check-${front}`);
  await check.listen(socket);
  onTestFinished(() => check.close());
  return async (document: unknown, path = BEFORE) =>
    (await callPlugin(socket, path, document)).body;
}

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'holdfast-check-'));
  backend = new MemoryBackend();
  await backend.create('data', { replicas: 2 });
  driver = await startVolumeDriver({
    backend,
    host: 'h1',
    log: new QuietLog(),
    stateDirectory: folder,
    socketPath: join(folder, 'driver'),
    mountRoot: join(folder, 'nothing'),
    engineSocket: '',
  });
});
afterEach(async () => {
  await driver.close();
  rmSync(folder, { recursive: true });
});

describe('the authorization plugin', () => {
  it('refuses to create a volume that exists with other options, or with some that it cannot have', async () => {
    const ask = await listen();
    expect(await ask({}, '/Plugin.Activate')).toEqual({ Implements: ['authz'] });
    const refused = { Allow: false, Msg: "volume 'data' exists with another policy" };
    expect(await ask(create())).toEqual(refused);
    expect(await ask(create({}, '/volumes/create'))).toEqual(refused);
    expect((await ask(create({ DriverOpts: { sise: '1G' } })))['Msg']).toMatch(/sise/);
  });

  it('allows the same options, and leaves it to the engine to have a new volume made', async () => {
    const ask = await listen();
    expect(await ask(create({ DriverOpts: { replicas: '2' } }))).toEqual(ALLOWED);
    expect(await ask(create({ Name: 'new' }))).toEqual(ALLOWED);
    expect([...backend.volumes.keys()]).toEqual(['data']);
  });

  it('does not have a volume filled again that could not be', async () => {
    const incomplete = { text: 'failed', hasFailed: true, isClaimed: false };
    backend.volumes.get('data')!.incomplete = incomplete;
    expect(await (await listen())(create({ DriverOpts: { import: 'old' } }))).toEqual(ALLOWED);
    expect(backend.volumes.get('data')?.incomplete).toBe(incomplete);
  });

  it('allows all else without asking anybody', async () => {
    const ask = await listen();
    const others = [
      create({ Driver: 'local' }),
      create({ DriverOpts: null }),
      create({}, '/v1.50/containers/create'),
      { ...create(), RequestMethod: 'GET' },
      { ...create(), RequestBody: 'no JSON' },
      undefined,
    ];
    for (const other of others) expect(await ask(other)).toEqual(ALLOWED);
    expect(await ask(create(), '/AuthZPlugin.AuthZRes')).toEqual(ALLOWED);
    expect(backend.calls).not.toContain('get data');
  });

  it.for(['outage', 'silence'] as const)('allows what it cannot judge: %s', async (trouble) => {
    backend.trouble = trouble;
    expect(await (await listen())(create())).toEqual(ALLOWED);
  });

  it('allows it while Holdfast is stopped or paused', async () => {
    expect(await (await listen(60_000, 'stopped'))(create())).toEqual(ALLOWED);
    const paused = callServer(() => new Promise(() => {}));
    onTestFinished(() => paused.close().closeAllConnections());
    await once(paused.listen(join(folder, 'paused')), 'listening');
    expect(await (await listen(10, 'paused'))(create())).toEqual(ALLOWED);
  });
});
