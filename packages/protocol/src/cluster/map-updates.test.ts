import { expect, it } from 'vitest';
import type { ClusterMap } from './cluster.ts';
import { MapUpdates, mapQuestion, updatedMap } from './map-updates.ts';

/** Four partitions, of which only the first differs from map to map. */
function mapOf(epoch: number, first: object, more: object = {}): ClusterMap {
  const partitions = [first, { replicas: [1] }, { replicas: [2] }, { replicas: [3] }];
  return { epoch, level: 2, partitions, ...more } as unknown as ClusterMap;
}

function seen(...maps: readonly ClusterMap[]): MapUpdates {
  const updates = new MapUpdates();
  for (const map of maps) updates.note(map);
  return updates;
}

const MOVING = mapOf(1, { replicas: [2], previous: [1] });
const SETTLED = mapOf(2, { replicas: [2] });

it('sends only the partitions that have changed since the map of the caller', () => {
  const newest = mapOf(3, { replicas: [2] });
  const updates = seen(MOVING, SETTLED, newest);
  const update = updates.answer(mapQuestion(MOVING));
  expect(update.changed).toEqual([[0, { replicas: [2] }]]);
  expect(updatedMap(MOVING, update)).toEqual(newest);
  expect(updates.answer(mapQuestion(SETTLED)).changed).toEqual([]);
  expect(updates.answer(mapQuestion(newest))).toEqual({});
  expect(() => updatedMap(undefined, update)).toThrow(/do not fit/);
});

it('sends the whole map after an epoch that it has not seen, after a recovery, and to who asks for it', () => {
  const back = { ...MOVING, epoch: 3 } as ClusterMap;
  expect(seen(MOVING, back).answer(mapQuestion(SETTLED))).toEqual({ map: back });
  const recovered = mapOf(3, { replicas: [2] }, { recovery: { incarnation: 1 } });
  expect(seen(SETTLED, recovered).answer(mapQuestion(SETTLED))).toEqual({ map: recovered });
  expect(seen(MOVING, SETTLED).answer({ sinceEpoch: 1 })).toEqual({ map: SETTLED });
});
