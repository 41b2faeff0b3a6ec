import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ClusterEvent } from '../../packages/history/src/events/event.ts';
import type { EventPage, LoadHistory, PresentLoad } from '../../packages/history/src/questions.ts';
import { callAdmin } from '../demo/call-api.ts';
import {
  type LocalCluster,
  type LocalPeer,
  startLocalCluster,
  until,
} from '../demo/local-cluster.ts';

const WRITTEN_BYTES = 4 * 2 ** 20;

let cluster: LocalCluster;
let receiver: Server;
const messages: { text: string; events: ClusterEvent[] }[] = [];

beforeAll(async () => {
  receiver = createServer((request, response) => {
    void json(request).then((body) => {
      messages.push(body as never);
      response.end();
    });
  }).listen(0, '127.0.0.1');
  await once(receiver, 'listening');
  cluster = await startLocalCluster({ peers: 3, mounts: false });
  await Promise.all([cluster.untilThreeMembers(), cluster.peer(0).startMount()]);
});
afterAll(async () => {
  receiver.close();
  await cluster?.close();
});

const get = <T>(peer: LocalPeer, path: string): Promise<T> => callAdmin(peer, 'GET', path);

/** The bytes that the history of a host or volume has. */
async function writtenBytes(peer: LocalPeer, query: string): Promise<number> {
  const { series, stepSeconds } = await get<LoadHistory>(peer, `/v1/history?${query}`);
  return series.writtenBytesPerSecond.reduce<number>(
    (sum, rate) => sum + (rate ?? 0) * stepSeconds,
    0,
  );
}

const isAllWritten = (bytes: number): boolean => Math.abs(bytes - WRITTEN_BYTES) < 100;

describe('the history of a cluster', () => {
  it('has the load of a volume and who did what, on every peer, without a recall', async () => {
    const [first, second, third] = [cluster.peer(0), cluster.peer(1), cluster.peer(2)];
    mkdirSync(join(first.mountPath, 'db'));
    writeFileSync(join(first.mountPath, 'db', 'file'), Buffer.alloc(WRITTEN_BYTES), {
      flush: true,
    });
    const recalls = await first.mountMetric('holdfast_mount_recalls_total');
    const { port } = receiver.address() as AddressInfo;
    const set = second.holdfast('webhook', 'set', `http://127.0.0.1:${port}/secret`);

    await until('the load of the volume', async () => {
      const { volumes } = await get<PresentLoad>(third, '/v1/load');
      return volumes.some(({ name, load }) => name === 'db' && load.writtenBytesPerSecond > 0);
    });
    await until('its history', async () => isAllWritten(await writtenBytes(third, 'volume=db')));
    expect(await first.mountMetric('holdfast_mount_recalls_total')).toBe(recalls);
    expect(await set).toBe(
      `the webhook at http://127.0.0.1:${port} is set, and has taken a test message\n`,
    );
    // A change of health may be told before it.
    const tests = messages.filter(({ text }) => text.includes('This is a test from h2.'));
    expect(tests).toHaveLength(1);

    const [load, history, events] = await Promise.all([
      third.holdfast('load'),
      third.holdfast('history', '--volume', 'db', '--since', '10m'),
      third.holdfast('events', '--since', '1h'),
    ]);
    expect(load).toMatch(/^HOST +READ\/S.*\nh1 .*%.*B +-\nh2 .*\nh3 .*\n\(all\) /);
    expect(history).toMatch(/\d\d:\d\d:\d\d +0 B +[\d.]+ KiB /);
    expect(events).toMatch(/:\d\d {2}info +A program in the mount on h1 created volume 'db'\.\n/);
    expect(events).toContain(`root on h2 set the webhook to a URL at http://127.0.0.1:${port}.`);
    expect(events).toContain('Host h3 has joined the cluster with the role node.');
    expect(events).not.toContain('secret');
  });

  it('outlives its host and the quorum, whose loss the last peer tells the webhook once', async () => {
    const last = cluster.peer(2);
    await cluster.peer(0).stopMount();
    await Promise.all([cluster.peer(0).killNode(), cluster.peer(1).killNode()]);
    const told = (): ClusterEvent[] => messages.flatMap(({ events }) => events);
    await until('the webhook to be told of h1', () =>
      told().some(({ text }) => text.startsWith("Peer 1 'h1' is unreachable")),
    );

    expect(told().filter(({ kind }) => kind === 'health.error')).toHaveLength(1);
    expect(isAllWritten(await writtenBytes(last, 'host=h1'))).toBe(true);
    const { events } = await get<EventPage>(last, '/v1/events?volume=db');
    expect(events).toMatchObject([{ kind: 'volume.created', host: 'h1' }]);
  });

  it('is filled in on a peer that was killed, from one that went on', async () => {
    const first = cluster.peer(0);
    first.startNode();
    await first.ready();
    await until('the load and the events that it lacked', async () => {
      const { events } = await get<EventPage>(first, '/v1/events');
      const hasEvent = events.some(({ kind }) => kind === 'health.error');
      return hasEvent && isAllWritten(await writtenBytes(first, 'volume=db'));
    });
  });
});
