import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { THIS_BUILD } from '@holdfast/durable/this-build';
import type { ClusterEvent } from '@holdfast/history/events/event';
import type { EventPage, PresentLoad } from '@holdfast/history/questions';
import type { JobOrder } from '@holdfast/protocol';
import { WireClient } from '@holdfast/wire';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { readIdentity } from '../../packages/node/src/membership/identity.ts';
import { LOOPBACK, TestCluster } from '../../packages/node/src/testing/peers.ts';

const PATIENT = { timeout: 90_000, interval: 100 };

let cluster: TestCluster;
let receiver: Server;
let origin: string;
const told: ClusterEvent[] = [];

beforeAll(async () => {
  receiver = createServer((asked, response) => {
    void json(asked).then((body) => {
      told.push(...(body as { events: ClusterEvent[] }).events);
      response.end();
    });
  }).listen(0, LOOPBACK);
  await once(receiver, 'listening');
  origin = `http://${LOOPBACK}:${(receiver.address() as AddressInfo).port}`;
  cluster = await TestCluster.begin();
  await call('POST', '/v1/webhook', { url: `${origin}/secret` });
});
afterAll(async () => {
  receiver.close();
  await cluster?.close();
});

async function call<T = object>(
  method: string,
  path: string,
  body?: object,
  { on = 'n1', headers = {} } = {},
): Promise<T> {
  const socketPath = join(cluster.data(on), 'admin.sock');
  const all = { 'content-type': 'application/json', ...headers };
  const asked = request({ socketPath, method, path, headers: all, agent: false });
  const [response] = await once(asked.end(JSON.stringify(body)), 'response');
  return (await json(response as IncomingMessage)) as T;
}

/** A connection to n1 of that part of a host. */
async function connect(host: string, part: string): Promise<WireClient> {
  const identity = await readIdentity(cluster.data(host));
  if (identity === undefined) throw new Error(`${host} has not joined`);
  const address = `${LOOPBACK}:${cluster.peer('n1').core.ports.wire}`;
  const { tls, clusterId } = identity;
  const greeting = { ...THIS_BUILD, part };
  const client = new WireClient({ tls, clusterId, address, greeting, connectTimeoutMs: 30_000 });
  onTestFinished(() => client.close());
  return client;
}

const SLOW = { deadlineMs: 30_000 };

async function textsOf(query: string): Promise<string[]> {
  return (await call<EventPage>('GET', `/v1/events?${query}`)).events.map(({ text }) => text);
}

describe('events', () => {
  it('name who changed a volume: root, a person in the dashboard, and Docker on a host without a peer', async () => {
    await cluster.join('guest', { role: 'client' });
    const docker = await connect('guest', 'volume-driver');
    for (const _ of ['makes it', 'finds it'])
      await docker.call('registry.volume-create', { name: 'db', policy: {} }, SLOW);
    const headers = {
      'holdfast-caller': 'Ren%C3%A9e',
      'holdfast-role': 'admin',
      'holdfast-serial': '1',
    };
    await call('POST', '/v1/volumes/db/snapshots', { name: 's' }, { headers });
    await call('DELETE', '/v1/volumes/db/snapshots/refused');
    await call('PATCH', '/v1/volumes/db', { policy: { quotaBytes: 2 ** 30 } });
    await call('DELETE', '/v1/volumes/db?force=true');
    await call('DELETE', '/v1/trash/1');
    await expect
      .poll(() => textsOf('volume=db'), PATIENT)
      .toEqual([
        "Docker on guest created volume 'db'.",
        "Renée (dashboard) took snapshot 's' of volume 'db'.",
        "root on n1 changed volume 'db': size is 1 GiB.",
        "root on n1 moved volume 'db' to the trash.",
        "root on n1 deleted volume 'db' from the trash for good.",
      ]);
  });

  it('outlive a restart of the only peer', async () => {
    await cluster.stop('n1');
    await cluster.start('n1');
    expect(await textsOf('since=1h')).toEqual(
      expect.arrayContaining([
        'The cluster was founded on n1.',
        `root on n1 set the webhook to a URL at ${origin}.`,
        'The peer of n1 is stopping.',
      ]),
    );
  });

  it.each(['since=yesterday', 'until=2027-13-01', 'limit=0'])(
    'are refused for %s',
    async (query) => {
      expect(await call('GET', `/v1/events?${query}`)).toMatchObject({ code: 'BAD_REQUEST' });
    },
  );
});

it('takes the report of a host without a peer under the name in its certificate', async () => {
  await cluster.join('laptop', { role: 'client' });
  const containers = [{ volume: 'web', name: 'nginx', host: 'n1' }];
  const report = { source: 'volume-driver', host: 'n1', containers };
  await (await connect('laptop', 'volume-driver')).call('history.report', report, SLOW);
  expect((await call<PresentLoad>('GET', '/v1/load')).volumes).toMatchObject([
    { name: 'web', containers: [{ name: 'nginx', host: 'laptop' }] },
  ]);
});

describe('the webhook', () => {
  it('is told of a backup that fails', async () => {
    const repository = { name: 'r', place: '/r', id: 'ab'.repeat(32), hosts: [], password: 'p' };
    await call('POST', '/v1/repositories', repository);
    const policy = { backupRepository: 'r', backupSchedule: '0 0 1 1 *' };
    await call('POST', '/v1/volumes', { name: 'kept', policy });
    await call('POST', '/v1/volumes/kept/backup');
    const worker = await connect('n1', 'backup-worker');
    const take = { worker: 'w', host: 'n1', running: [] };
    const { job, due } = await vi.waitUntil(
      async () =>
        (await worker.call<{ order?: JobOrder }>('registry.job-take', take, SLOW)).header.order,
      PATIENT,
    );
    await worker.call('registry.job-end', { worker: 'w', job, due, failure: 'it is full' }, SLOW);
    await expect
      .poll(() => told.filter(({ kind }) => kind === 'backup.failed'), PATIENT)
      .toMatchObject([
        { volume: 'kept', text: "The backup of volume 'kept' has failed: it is full." },
      ]);
  });

  it('never shows its URL, and stays when another is refused', async () => {
    expect(await call('POST', '/v1/webhook', { url: 'ftp://x' })).toMatchObject({
      code: 'BAD_REQUEST',
    });
    expect(await call('GET', '/v1/webhook')).toEqual({ origin });
    expect(JSON.stringify(await call('GET', '/v1/events'))).not.toContain('secret');
  });

  it('is told by the second of two hosts that the first is gone', {
    tags: 'long',
  }, async () => {
    await cluster.join('n2');
    await cluster.start('n2');
    await call('POST', '/v1/webhook/test', undefined, { on: 'n2' });
    await cluster.stop('n1');
    await expect.poll(() => told.map(({ kind }) => kind), PATIENT).toContain('health.error');
    await cluster.start('n1');
  });

  it('can be removed', async () => {
    await call('DELETE', '/v1/webhook');
    expect(await call('POST', '/v1/webhook/test')).toMatchObject({ code: 'NOT_FOUND' });
  });
});
