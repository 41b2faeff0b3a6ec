import { expect, test } from 'vitest';
import { parsePastTime } from './past-time.ts';

const NOW_MS = Date.parse('2026-06-01T00:00:00Z');

test.each([
  ['2026-01-31', '2026-01-31T00:00:00.000Z'],
  ['2026-01-31T12:00', '2026-01-31T12:00:00.000Z'],
  ['2026-01-31 12:00:05 UTC', '2026-01-31T12:00:05.000Z'],
  ['2026-01-31T12:00:05.250Z', '2026-01-31T12:00:05.250Z'],
  ['2026-01-31T00:30+01:00', '2026-01-30T23:30:00.000Z'],
  ['2026-01-31 12:00:00 -0500', '2026-01-31T17:00:00.000Z'],
])('%s is %s', (text, time) => {
  expect(new Date(parsePastTime(text, NOW_MS)).toISOString()).toBe(time);
});

test.each([
  '',
  'yesterday',
  '31.1.2026',
  '2026-02-30',
  '2026-13-01',
  '2026-01-31T25:00',
  '1769860800',
])("'%s' is no time", (text) => {
  expect(() => parsePastTime(text, NOW_MS)).toThrow('is no time');
});

test('a time that is still to come is refused', () => {
  expect(() => parsePastTime('2026-06-01T00:01', NOW_MS)).toThrow('still to come');
});
