import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { connect } from 'node:tls';
import type { Listening } from '@holdfast/node/http/api';
import { adminDocument } from '@holdfast/node/http/server';
import { TestCluster } from '@holdfast/node/testing/peers';
import { mapInParallel } from '@holdfast/runtime';
import { createLog } from '@holdfast/runtime/create-log';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { requestLink, requestSessions } from './control.ts';
import type { LiveMessage } from './live/live-state.ts';
import { anyCaller, PeerSocket } from './local-peer.ts';
import { dashboardDocument } from './routes/routes.ts';
import { startDashboard } from './start.ts';

/** It needs neither a key nor a code. */
const PUBLIC = ['POST /ui/proofs'];

let cluster: TestCluster;
let dashboard: Listening;
let origin: string;
let admin: string;
let viewer: string;

const start = (): Promise<Listening> =>
  startDashboard({
    dataDirectory: cluster.data('n1'),
    bind: '127.0.0.1',
    fill: () => {},
    log: createLog('silent'),
  });

beforeAll(async () => {
  cluster = await TestCluster.begin();
  dashboard = await start();
  [admin, viewer] = [await signIn('admin'), await signIn('viewer')];
});
afterAll(async () => {
  await dashboard?.close();
  await cluster?.close();
});

interface Call {
  readonly key?: string | undefined;
  readonly body?: unknown;
  readonly headers?: Record<string, string>;
}

function send(
  method: string,
  path: string,
  { key, body, headers }: Call,
): Promise<IncomingMessage> {
  const all = {
    ...headers,
    ...(key !== undefined && { authorization: `Bearer ${key}` }),
    ...(body !== undefined && { 'content-type': 'application/json' }),
  };
  return new Promise((resolve, reject) => {
    request(
      origin,
      { method, path, headers: all, rejectUnauthorized: false, agent: false },
      resolve,
    )
      .on('error', reject)
      .end(body === undefined ? undefined : JSON.stringify(body));
  });
}

async function statusOf(method: string, path: string, call: Call): Promise<number | undefined> {
  const response = await send(method, path, call);
  response.destroy();
  return response.statusCode;
}

async function json<T>(method: string, path: string, call: Call): Promise<T> {
  return JSON.parse(await text(await send(method, path, call))) as T;
}

async function codeOfLink(role: 'admin' | 'viewer', name = `ana ${role} é`): Promise<string> {
  const url = new URL((await requestLink(cluster.data('n1'), { name, role })).url);
  origin = url.origin;
  return url.hash.slice('#code='.length);
}

async function signIn(role: 'admin' | 'viewer', name?: string): Promise<string> {
  const body = { code: await codeOfLink(role, name) };
  return (await json<{ key: string }>('POST', '/ui/sessions', { body })).key;
}

/** The routes of both documents that answer with another status than `refusal`. */
async function routesPassed(key: string | undefined, refusal: number): Promise<string[]> {
  const documents = [await adminDocument(), await dashboardDocument()] as { paths: object }[];
  const routes = documents
    .flatMap(({ paths }) => Object.entries(paths))
    .flatMap(([path, methods]) =>
      Object.keys(methods).map((method) => [method.toUpperCase(), path]),
    );
  expect(routes.length).toBeGreaterThan(50);
  const passed = [];
  for (const [method = '', path = ''] of [...routes, ['GET', '/v1/openapi.json']]) {
    // It would end the session, and has a test of its own.
    if (path === '/ui/session' && key === viewer) continue;
    // A browser must not be able to name its own role.
    const headers = { 'holdfast-role': 'admin', 'holdfast-caller': 'x', 'holdfast-serial': 'x' };
    const body = method === 'GET' || method === 'DELETE' ? undefined : { code: 'guessed' };
    const status = await statusOf(method, path.replaceAll(/\{\w+\}/g, '1'), { key, body, headers });
    if (status !== refusal) passed.push(`${method} ${path}`);
  }
  return passed.sort();
}

async function* messagesOf(stream: IncomingMessage): AsyncGenerator<LiveMessage> {
  for await (const line of createInterface({ input: stream }))
    if (line !== '') yield JSON.parse(line.slice('data: '.length));
}

describe('every route', () => {
  it('refuses a caller without a key, or with a forged one', async () => {
    const [content = '', signature] = viewer.split('.');
    const raised = Buffer.from(content, 'base64url').toString().replaceAll('viewer', 'admin');
    const forged = `${Buffer.from(raised).toString('base64url')}.${signature}`;
    expect(await routesPassed(undefined, 401)).toEqual(PUBLIC);
    expect(await routesPassed(forged, 401)).toEqual(PUBLIC);
  });

  it('refuses a viewer, but for those that only look and show no file', async () => {
    expect(await routesPassed(viewer, 403)).toEqual(
      [
        // These two take a code instead of a key, and have refused the wrong one.
        'GET /ui/downloads/{ticket}',
        'POST /ui/sessions',
        ...PUBLIC,
        'GET /ui/live',
        'GET /ui/repositories/{name}/backups',
        'GET /v1/caller',
        'GET /v1/default-schedules',
        'GET /v1/events',
        'GET /v1/history',
        'GET /v1/load',
        'GET /v1/nodes',
        'GET /v1/nodes/{number}',
        'GET /v1/repositories',
        'GET /v1/repositories/{name}',
        'GET /v1/space',
        'GET /v1/status',
        'GET /v1/trash',
        'GET /v1/volumes',
        'GET /v1/volumes/{name}',
        'GET /v1/mirrors',
        'GET /v1/volumes/{name}/tiers',
        'GET /v1/volumes/{volume}/snapshots',
        'GET /v1/what-if',
        'GET /v1/what-if/fire',
      ].sort(),
    );
  });

  it('cuts off a stranger who piles up requests, since their answers would fill the memory', async () => {
    const { hostname: host, port } = new URL(origin);
    const socket = connect({ host, port: Number(port), rejectUnauthorized: false });
    await once(socket, 'secureConnect');
    const asked = 'GET / HTTP/1.1\r\nhost: x\r\n';
    socket.write(`${`${asked}\r\n`.repeat(100)}${asked}connection: close\r\n\r\n`);
    expect(await text(socket).catch(() => '')).toBe('');
  });

  it('passes the body of a DELETE on as its body, not as a further request', async () => {
    const headers = { 'content-length': '2' };
    expect(await json('DELETE', '/v1/webhook', { key: admin, body: {}, headers })).toEqual({});
  });

  it('tells the peer who calls', async () => {
    expect(await json('GET', '/v1/caller', { key: admin })).toEqual({
      name: 'ana admin é',
      role: 'admin',
    });
    expect(await json('GET', '/v1/caller', { key: viewer })).toMatchObject({ role: 'viewer' });
  });
});

describe('a session', () => {
  it('comes of a link only once', async () => {
    const body = { code: await codeOfLink('admin') };
    expect(await statusOf('POST', '/ui/sessions', { body })).toBe(200);
    expect(await statusOf('POST', '/ui/sessions', { body })).toBe(401);
  });

  it('lasts 12 hours, and only that of a viewer may last longer', async () => {
    const lifeMs = 13 * 3_600_000;
    const link = (role: 'admin' | 'viewer') =>
      requestLink(cluster.data('n1'), { name: 'a', role, lifeMs });
    await expect(link('admin')).rejects.toMatchObject({ code: 'BAD_REQUEST' });
    await link('viewer');
    const later = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + lifeMs);
    const status = await statusOf('GET', '/ui/sessions', { key: admin }).finally(() =>
      later.mockRestore(),
    );
    expect(status).toBe(401);
  });

  it('ends everywhere when it is revoked, with its stream', async () => {
    const key = await signIn('admin', 'leaver');
    const stream = await send('GET', '/ui/live', { key });
    const ended = new Promise((resolve) => stream.resume().on('error', resolve));
    const listed = async () =>
      (await requestSessions(cluster.data('n1'))).find(({ name }) => name === 'leaver');
    const path = `/v1/certificates/${(await listed())?.serial}`;
    expect(await statusOf('DELETE', path, { key: admin })).toBe(200);
    await ended;
    expect(await routesPassed(key, 401)).toEqual(PUBLIC);
    expect(await listed()).toBeUndefined();
  });

  it.each(['admin', 'viewer'] as const)('of role %s ends when its user signs out', async (role) => {
    const key = await signIn(role);
    expect(await statusOf('DELETE', '/ui/session', { key })).toBe(200);
    expect(await statusOf('GET', '/v1/status', { key })).toBe(401);
    expect(await statusOf('GET', '/v1/status', { key: viewer })).toBe(200);
  });

  it('outlives a restart of the server', async () => {
    await dashboard.close();
    dashboard = await start();
    expect(await statusOf('GET', '/ui/sessions', { key: admin })).toBe(200);
    expect((await requestSessions(cluster.data('n1'))).map(({ role }) => role)).toContain('viewer');
  });
});

describe('the file that a failed restore names', () => {
  const FILE = 'layoffs.xlsx';

  beforeAll(async () => {
    const { registry, volumes } = cluster.peer('n1').core;
    const source = { repository: '', volume: 'docs', backup: '', host: 'n1' };
    const made = await volumes.create('docs', {}, { restore: { source, withPolicy: false } });
    const claim = { volume: made.number, by: 'test' };
    const until = new Date(Date.now() + 60_000).toISOString();
    await registry.execute({ op: 'claim-restore', ...claim, host: 'n1', until });
    const trouble = `cannot read hr/${FILE}: it is damaged`;
    await registry.execute({ op: 'end-restore', ...claim, outcome: 'failed', trouble });
  });

  it.each(['/v1/status', '/v1/volumes', '/v1/volumes/docs', '/v1/events'])(
    'is shown at %s to admins, and not to viewers',
    async (path) => {
      const shownTo = async (key: string) => text(await send('GET', path, { key }));
      await expect.poll(() => shownTo(admin)).toContain(FILE);
      expect(await shownTo(viewer)).toContain('an admin can see why');
      expect(await shownTo(viewer)).not.toContain(FILE);
    },
  );

  it('is in the stream of an admin, and not in that of a viewer beside it', async () => {
    const streams = [admin, viewer].map((key) => send('GET', '/ui/live', { key }));
    const statuses = [];
    for (const stream of await Promise.all(streams))
      for await (const message of messagesOf(stream)) {
        if (message.path !== '/v1/status') continue;
        statuses.push(JSON.stringify(message));
        break;
      }
    for (const stream of await Promise.all(streams)) stream.destroy();
    expect(statuses[0]).toContain(FILE);
    expect(statuses[1]).toContain("volume 'docs' could not be filled");
    expect(statuses[1]).not.toContain(FILE);
  });

  afterAll(async () => {
    await cluster.peer('n1').core.volumes.remove({ name: 'docs' }, true, { forGood: true });
  });
});

describe('the stream', () => {
  it('sends 1,000 volumes once, and then only the one that changes', async () => {
    const names = Array.from({ length: 1_000 }, (_, index) => `v${index}`);
    const root = new PeerSocket(cluster.data('n1')).adminFor(anyCaller('admin'));
    await mapInParallel(names, 32, (name) => root('POST /v1/volumes', { name }));
    const stream = await send('GET', '/ui/live', { key: viewer });
    const sent: string[][] = [];
    for await (const message of messagesOf(stream)) {
      if (message.path !== '/v1/volumes' || !('set' in message)) continue;
      const keys = Object.keys(message.set).filter((key) => key.startsWith('volumes/'));
      if (keys.length > 0) sent.push(keys);
      if (sent.length === 2) break;
      const body = { policy: { quotaBytes: 2 ** 30 } };
      if (keys.length > 0) await statusOf('PATCH', '/v1/volumes/v7', { key: admin, body });
    }
    stream.destroy();
    expect(sent[0]).toHaveLength(1_000);
    expect(sent[1]).toEqual(['volumes/v7']);
  });

  it('says so when the peer has gone', async () => {
    const stream = await send('GET', '/ui/live', { key: viewer });
    await cluster.stop('n1');
    for await (const message of messagesOf(stream))
      if (message.path === '/v1/status' && 'error' in message) break;
    stream.destroy();
    // Nobody can tell now whether a session was revoked.
    expect(await statusOf('GET', '/ui/volumes/v1/snapshots/s/files', { key: admin })).toBe(503);
  });
});
