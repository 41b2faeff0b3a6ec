import type { PeerNumber } from '@holdfast/protocol';
import { expect, it } from 'vitest';
import { planCatchUp } from './catch-up-plan.ts';
import type { PeerSurvey } from './plan.ts';

/** Peer 1 went back. Each other is given by its number, or with what is special about its replica or itself. */
function plan(voters: readonly number[], ...others: (number | [number, object, object?])[]) {
  const map = { epoch: 1, shards: [{ shard: 0, members: voters }] };
  const usual = { shard: 0, term: 3, lastTerm: 3, lastIndex: 50, hasState: true, voters };
  const answers = others.map((other) => {
    const [peer, replica, more] = typeof other === 'number' ? [other] : other;
    return { peer, map, replicas: [{ ...usual, votersOutgoing: [], ...replica }], ...more };
  });
  return planCatchUp(1 as PeerNumber, answers as unknown as PeerSurvey[]);
}

it('waits until the silent voters and itself are no majority', () => {
  expect(plan([1, 2, 3], 2)).toEqual({ kind: 'wait', silent: [3] });
  expect(plan([1, 2, 3], 2, 3).kind).toBe('fetch');
  expect(plan([1, 2], 2).kind).toBe('fetch');
  expect(plan([1, 2, 3, 4, 5], 2, 3)).toEqual({ kind: 'wait', silent: [4, 5] });
  expect(plan([1, 2, 3, 4, 5], 2, 3, 4).kind).toBe('fetch');
});

it('waits for the outgoing voters of a change too', () => {
  const joint = { votersOutgoing: [1, 2, 4] };
  expect(plan([1, 2, 3], [2, joint], [3, joint])).toEqual({ kind: 'wait', silent: [4] });
});

it('takes the highest term and the most advanced log for what it has forgotten', () => {
  expect(plan([1, 2, 3], [2, { term: 9 }], [3, { lastIndex: 60 }])).toMatchObject({
    forgotten: [{ shard: 0, term: 9, end: { index: 60, term: 3 } }],
  });
});

it('does not rely on others that went back, and does not wait for them', () => {
  const gone: [number, object, object] = [2, {}, { hasGoneBack: true, replicas: [] }];
  expect(plan([1, 2, 3, 4, 5], gone, 3, 4)).toEqual({ kind: 'wait', silent: [5] });
  expect(plan([1, 2, 3, 4, 5], [2, { isCatchingUp: true }], 3, 4).kind).toBe('wait');
  expect(plan([1, 2, 3], gone, 3).kind).toBe('fetch');
  expect(plan([1, 2], gone).kind).toBe('wait');
});

it('keeps its metadata while no other peer could give it any', () => {
  expect(plan([1, 2], [2, { hasState: false }]).kind).toBe('wait');
  expect(plan([1], 2).kind).toBe('alone');
});
