import { expect, it } from 'vitest';
import { EventStore } from './event-store.ts';

it('drops the oldest events of the host that has the most, when it is full', () => {
  const log = { debug() {}, info() {}, warn() {}, error() {} };
  const store = new EventStore({ path: '', now: () => 0, log, eventsMax: 3 });
  const rest = { at: new Date(0).toISOString(), count: 1, kind: 'a', level: 'info' } as const;
  for (const id of ['h1/1', 'h2/1', 'h2/2', 'h2/3', 'h2/4'])
    store.add({ ...rest, id, text: id, reportedBy: id.slice(0, 2) });
  expect(store.find({ limit: 9 }).events.map(({ id }) => id)).toEqual(['h1/1', 'h2/3', 'h2/4']);
});
