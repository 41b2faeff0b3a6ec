import { expect, it } from 'vitest';
import { REPORTED_EVENT } from './event.ts';
import { notingEvents } from './log-events.ts';
import { EventOutbox } from './outbox.ts';

const QUIET = { debug() {}, info() {}, warn() {}, error() {} };

it('folds the repeats of ten minutes into one event', () => {
  let nowMs = 0;
  const outbox = new EventOutbox(() => nowMs);
  const log = notingEvents(QUIET, outbox, 'h1');
  for (; nowMs <= 600_000; nowMs += 1_000) log.error({ event: 'chunk.damaged', chunk: nowMs });
  expect(outbox.after(0).events).toMatchObject([
    {
      text: 'The disk of h1 has returned damaged data.',
      host: 'h1',
      count: 600,
      firstAt: '1970-01-01T00:00:00.000Z',
      at: '1970-01-01T00:09:59.000Z',
    },
    { count: 1 },
  ]);
});

it('keeps each change of a state, whose opposite another host may have noted', () => {
  const outbox = new EventOutbox();
  const down = { kind: 'host.down', level: 'warning', text: 'down', topic: 'host h2' } as const;
  const made = { kind: 'volume.created', level: 'info', text: 'made' } as const;
  for (const event of [down, made, down, made]) outbox.note(event);
  expect(outbox.after(0).events.map(({ text }) => text)).toEqual(['down', 'made', 'down', 'made']);
});

it('folds no failure across a change of its host', () => {
  const outbox = new EventOutbox();
  const log = notingEvents(QUIET, outbox, 'h1');
  const fail = () => log.error({ event: 'disk.out', path: '/d', reason: 'gone' });
  fail();
  log.info({ event: 'certificate.issued', name: 'h2', role: 'node' });
  fail();
  log.info({ event: 'disk.changed', path: '/d', state: 'up' });
  fail();
  expect(outbox.after(0).events.map(({ kind, count }) => `${count} ${kind}`)).toEqual([
    '1 certificate.issued',
    '2 disk.out',
    '1 disk.changed',
    '1 disk.out',
  ]);
});

it('keeps the newest 1,000 events, and hands them out in reports of 100', () => {
  const outbox = new EventOutbox();
  for (let n = 1; n <= 1_050; n++) outbox.note({ kind: 'a', level: 'info', text: String(n) });
  const first = outbox.after(0);
  expect([first.events.length, first.events[0]?.text]).toEqual([100, '51']);
  expect(outbox.after(first.revision).events[0]?.text).toBe('151');
});

it('makes an event that a peer accepts of any line, and none of most lines', () => {
  const outbox = new EventOutbox();
  const log = notingEvents(QUIET, outbox, 'h1', () => 'db');
  log.info({ event: 'shard.changed' });
  log.warn({ event: 'backup.failed', volume: 7, error: new Error('no\nway'.repeat(500)) });
  const { events } = outbox.after(0);
  expect(events.map((event) => REPORTED_EVENT.parse(event))).toMatchObject([
    { volume: 'db', text: expect.stringMatching(/^The backup of volume 'db' has failed: no way/) },
  ]);
});
