import type { ObjectVersion } from '@holdfast/object-store';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { historiesOf, needlessSince, type ObjectHistory, stepBack, versionAt } from './history.ts';
import { isLasting, isTransient, lockTimes } from './terms.ts';

const DAY_MS = 86_400_000;

/** Newest first, with an entry at each odd time. */
function historyOf(markers: readonly boolean[]): ObjectHistory {
  const last = markers.length - 1;
  return markers
    .map((isMarker, at) => ({
      key: 'k',
      id: `${at}`,
      bytes: 1,
      atMs: 2 * at + 1,
      isMarker,
      isCurrent: at === last,
    }))
    .toReversed();
}

const histories = fc.array(fc.boolean(), { minLength: 1, maxLength: 8 }).map(historyOf);
const times = fc.nat(17);

test('the order of a listing does not matter, and in one second a deletion follows its put', async () => {
  await fc.assert(
    fc.property(histories, (history) => {
      expect(historiesOf(history.toReversed()).get('k')).toEqual(history);
    }),
  );
  const tied = historyOf([false, true, false]).map((one) => ({ ...one, atMs: 1 }));
  expect(historiesOf(tied.toReversed()).get('k')).toEqual(tied);
});

test('a sweep that stops anywhere changes no state since its time', async () => {
  await fc.assert(
    fc.property(histories, times, fc.nat(8), (history, sinceMs, count) => {
      const gone = needlessSince(history, sinceMs).slice(0, count);
      const left = history.filter((one) => !gone.includes(one));
      for (let atMs = sinceMs; atMs <= 17; atMs++)
        expect(versionAt(left, atMs)).toBe(versionAt(history, atMs));
    }),
  );
});

test('in the end a sweep leaves only what is there now', async () => {
  await fc.assert(
    fc.property(histories, (history) => {
      const gone = needlessSince(history, Infinity);
      expect(history.filter((one) => !gone.includes(one))).toEqual(
        [versionAt(history) ?? []].flat(),
      );
    }),
  );
});

test('a step back gives the state of its time, and removes only markers', async () => {
  await fc.assert(
    fc.property(histories, times, (history, atMs) => {
      const change = stepBack(history, atMs);
      let now: ObjectVersion | undefined = versionAt(history);
      if (change.step === 'hide') now = undefined;
      if (change.step === 'copy') now = change.version;
      const removed = change.step === 'uncover' ? change.markers : [];
      if (removed.length > 0) now = versionAt(history.filter((one) => !removed.includes(one)));
      expect(removed.filter(({ isMarker }) => !isMarker)).toEqual([]);
      expect(now).toBe(versionAt(history, atMs));
    }),
  );
});

test('an object that a revert has copied back is not copied again', () => {
  const tagged = (...etags: string[]): ObjectHistory =>
    historyOf(etags.map(() => false)).map((one) => ({ ...one, etag: etags[Number(one.id)] }));
  expect(stepBack(tagged('good', 'bad'), 2).step).toBe('copy');
  expect(stepBack(tagged('good', 'bad', 'good'), 2).step).toBe('none');
});

test('daily renewals keep a lock a whole period ahead, also when one fails, and at most a week more', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 366 }), fc.nat(2 ** 41), (days, startMs) => {
      const periodMs = days * DAY_MS;
      let endMs = 0;
      for (let nowMs = startMs; nowMs < startMs + 20 * DAY_MS; nowMs += DAY_MS) {
        const { dueMs, untilMs } = lockTimes(periodMs, nowMs);
        if (endMs < dueMs) endMs = untilMs;
        expect(endMs).toBeGreaterThanOrEqual(nowMs + 2 * DAY_MS + periodMs);
        expect(endMs).toBeLessThan(nowMs + periodMs + 7 * DAY_MS + 1_000);
      }
    }),
  );
});

test('the objects of another repository below the same prefix are left alone', () => {
  const id = 'ab'.repeat(32);
  for (const key of ['data/config', `data/data/ab/${id}`, `keys/locks/${id}`, 'config2/config'])
    expect(isLasting(key) || isTransient(key), key).toBe(false);
});
