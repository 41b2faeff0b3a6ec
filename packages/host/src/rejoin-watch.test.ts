import type { PeerNumber } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { watchRejoin } from './rejoin-watch.ts';

const OLD = { clusterId: 'c0ffee', name: 'h3', number: 3 as PeerNumber };
const NEW = { ...OLD, number: 4 as PeerNumber };

/** What happens when the data directory holds these in turn; undefined is an empty one. */
async function eventsOf(...members: (typeof OLD | undefined)[]): Promise<string[]> {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const events: string[] = [];
  watchRejoin({
    member: OLD,
    read: async () => members.shift() ?? Promise.reject(new Error('empty')),
    reload: () => events.push('reload'),
    report: (event) => events.push(event),
  });
  await vi.advanceTimersByTimeAsync(60_000);
  return events;
}

it('reloads once when the host has joined again', async () => {
  expect(await eventsOf(OLD, undefined, NEW, NEW)).toEqual(['host.rejoined', 'reload']);
});

it('does nothing when the same disk comes back', async () => {
  expect(await eventsOf(undefined, { ...OLD })).toEqual([]);
});

it.each([
  { ...OLD, clusterId: 'decade' },
  { ...NEW, name: 'h4' },
])('only asks for a restart when the host has become %o', async (other) => {
  const events = await eventsOf(other, other, { ...other, number: 5 as PeerNumber });
  expect(events).toEqual(['host.restart-needed', 'host.restart-needed']);
});
