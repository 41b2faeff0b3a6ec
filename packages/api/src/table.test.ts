import { describe, expect, it } from 'vitest';
import { adminClient } from './client.ts';
import { placeOf, type RouteRequest } from './routes.ts';
import { ALL_CALLS } from './table.ts';

const ROUTES = ALL_CALLS.flatMap(({ http, ...row }) => (http ? [{ ...row, ...http }] : []));

describe('the table', () => {
  it('gives each call a door, and each route and method to one call', () => {
    expect(ALL_CALLS.filter(({ http, wire }) => !http && !wire)).toEqual([]);
    const urls = ROUTES.map(({ route }) => route.replaceAll(/\{\w+\}/g, '{}'));
    const doors = [...urls, ...ALL_CALLS.flatMap(({ wire }) => wire?.method ?? [])];
    expect(doors).toEqual([...new Set(doors)]);
  });

  it('has a field for each part of a path', () => {
    for (const { route, request } of ROUTES) {
      const inPath = Object.keys(request).filter((field) => placeOf(route, field) === 'path');
      expect([route, inPath.length]).toEqual([route, route.split('{').length - 1]);
    }
  });

  it('lets a viewer change nothing', () => {
    const allowed = ROUTES.filter(({ roles }) => roles.includes('viewer'));
    expect(allowed.filter(({ route }) => !route.startsWith('GET'))).toEqual([]);
  });

  it('has an event for each change that an operator makes', () => {
    const silent = ROUTES.filter(({ route, event }) => !route.startsWith('GET') && !event);
    expect(silent.map(({ route }) => route)).toEqual(['POST /v1/recovery/resume', 'POST /v1/fsck']);
  });
});

describe('the client', () => {
  const sent: RouteRequest[] = [];
  const admin = adminClient(async (request) => sent.push(request));

  it("puts each field in its place, and keeps a user's text from changing the path", async () => {
    const request = { volume: 'a/b?c', name: '#1', number: 7, since: undefined, force: true };
    await admin('POST /v1/volumes/{volume}/snapshots/{name}/rollback', request);
    await admin('GET /v1/events', { host: 'a&b=c', limit: 5 });
    await admin('GET /v1/status');
    expect(sent).toEqual([
      {
        method: 'POST',
        path: '/v1/volumes/a%2Fb%3Fc/snapshots/%231/rollback?number=7',
        body: { force: true },
      },
      { method: 'GET', path: '/v1/events?host=a%26b%3Dc&limit=5' },
      { method: 'GET', path: '/v1/status' },
    ]);
  });
});
