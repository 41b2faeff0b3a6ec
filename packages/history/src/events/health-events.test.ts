import { expect, it } from 'vitest';
import type { ClusterEvent } from './event.ts';
import { type HealthLook, type HealthReason, healthEvents } from './health-events.ts';

const low = (host: string, message = `${host} is low`): HealthReason => ({
  code: 'space.low',
  level: 'warning',
  message,
  fix: 'add space',
  host,
});

/** The texts that each look adds to the record. */
function textsOf(...looks: readonly Partial<HealthLook>[]): string[][] {
  const latest = new Map<string, ClusterEvent>();
  return looks.map(({ reasons = [], ...look }) => {
    const health = reasons.length === 0 ? 'ok' : 'warning';
    const events = healthEvents(
      { health, reasons, hasLeader: true, silentHosts: [], ...look },
      latest,
    );
    for (const event of events) latest.set(event.topic ?? '', event as ClusterEvent);
    return events.map(({ kind, text }) => (kind.startsWith('health.') ? kind : text));
  });
}

it('tells once that a reason begins, though its figures change, and once that it ends', () => {
  expect(
    textsOf(
      {},
      { reasons: [low('h1', 'peer 1 has 9 bytes')] },
      { reasons: [low('h1', 'peer 1 has 8 bytes')] },
      { reasons: [low('h1'), low('h2', 'peer 2 is low')] },
      {},
      {},
    ),
  ).toEqual([
    [],
    ['health.warning', 'Peer 1 has 9 bytes.'],
    [],
    ['Peer 2 is low.'],
    ['health.ok', 'Resolved: Peer 1 has 9 bytes.', 'Resolved: Peer 2 is low.'],
    [],
  ]);
});

it('takes no reason for ended while it cannot be seen', () => {
  const health = 'warning';
  const unseen = [
    { health, hasLeader: false },
    { health, silentHosts: ['h1'] },
  ] as const;
  expect(textsOf({ reasons: [low('h1')] }, ...unseen).slice(1)).toEqual([[], []]);
});
