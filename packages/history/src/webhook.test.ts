import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { ReportedEvent } from './events/event.ts';
import { postEvents, WebhookSender, webhookOrigin } from './webhook.ts';

const NEVER = new AbortController().signal;

function eventOf(text: string): ReportedEvent {
  return { id: text, at: new Date().toISOString(), count: 1, kind: 'a', level: 'info', text };
}

/** Answers with these statuses first, and then with 200. */
async function startReceiver(...statuses: number[]) {
  const taken: { text: string; message: string; events: ReportedEvent[] }[] = [];
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      const status = statuses.shift() ?? 200;
      if (status === 200) taken.push(body as never);
      response.writeHead(status, { location: '/elsewhere' }).end();
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { server, taken, origin, url: `${origin.replace('//', '//me:password@')}/secret` };
}

it('tries again until the receiver takes all events, in order, and tells of the failure once', async () => {
  const { taken, origin, url } = await startReceiver(500, 302, 429);
  const onFailure = vi.fn<(error: Error) => void>();
  const sender = new WebhookSender({ cluster: 'c', url: () => url, onFailure, backoffMs: 1 });
  onTestFinished(() => sender.close());
  sender.start();
  const texts = () => taken.map(({ events }) => events.map(({ text }) => text));
  sender.tell(eventOf('one'));
  sender.tell(eventOf('two'));
  await vi.waitUntil(() => taken.length === 1, 60_000);
  sender.tell(eventOf('three'));
  await vi.waitUntil(() => taken.length === 2, 60_000);
  expect(texts()).toEqual([['one', 'two'], ['three']]);
  expect(onFailure.mock.calls).toMatchObject([
    [{ message: `the webhook at ${origin} answered with 500` }],
  ]);
});

it('posts a text that is short and mentions nobody', async () => {
  const { taken, url } = await startReceiver();
  const events = [
    { ...eventOf('<!channel> & co.'), fix: 'this' },
    ...Array.from({ length: 9 }, () => eventOf('x'.repeat(500))),
  ];
  await postEvents(url, { cluster: 'c', events }, NEVER);
  expect(taken[0]?.text).toMatch(
    /^Holdfast cluster c\n&lt;!channel&gt; &amp; co\. What to do: this\n(x+\n){3}And 6 more/,
  );
  expect(taken[0]?.message).toMatch(/^<!channel> & co\./);
});

it('keeps the URL out of its errors', async () => {
  const { server, origin, url } = await startReceiver();
  server.close();
  await expect(postEvents(url, { cluster: 'c', events: [] }, NEVER)).rejects.toMatchObject({
    message: `the webhook at ${origin} cannot be reached (ECONNREFUSED)`,
  });
  expect(() => webhookOrigin('file:///secret')).toThrow(
    /^a webhook is a URL of [^/]+https:\/\/ or/,
  );
});
