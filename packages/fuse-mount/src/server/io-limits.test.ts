import type { VolumePolicy } from '@holdfast/protocol';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { Admitted } from './admission.ts';
import { IoLimits } from './io-limits.ts';

const MIB = 2 ** 20;
const [LIMITED, FREE] = [1, 2];

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function begin(policy: Pick<VolumePolicy, 'iops' | 'bytesPerSecond'>) {
  const options = { policy };
  const passed: Admitted[] = [];
  const limits = new IoLimits(
    (volume) => (volume === LIMITED ? options.policy : {}),
    (admitted) => passed.push(admitted),
  );
  const ask = (count: number, body: object, volume = LIMITED): Admitted[] =>
    Array.from({ length: count }, () => {
      const admitted = { request: { node: { volume } }, body } as Admitted;
      limits.admit(admitted);
      return admitted;
    });
  return { limits, options, passed, ask };
}

const read = (length: number, isForCache = false) => ({ op: 'read', length, isForCache });

it.each([
  [{ iops: 100 }, 4096, 111],
  [{ bytesPerSecond: 10 * MIB }, MIB, 12],
  [{ iops: 20, bytesPerSecond: 100 * MIB }, MIB, 23],
])('with %j lets a second and a burst pass in a second, in order', (policy, length, count) => {
  const { passed, ask } = begin(policy);
  const asked = ask(500, read(length));
  vi.advanceTimersByTime(1_001);
  expect(passed).toHaveLength(count);
  expect(passed.every((one, at) => one === asked[at])).toBe(true);
});

it('holds back neither other volumes nor other requests', () => {
  const { passed, ask } = begin({ iops: 10 });
  ask(50, read(1));
  passed.length = 0;
  ask(50, read(1), FREE);
  ask(50, { op: 'getattr' });
  expect(passed).toHaveLength(100);
});

it('lets go of what it holds when the limit is taken away', () => {
  const { options, passed, ask } = begin({ iops: 10 });
  ask(50, read(1));
  options.policy = {};
  ask(1, read(1));
  expect(passed).toHaveLength(51);
});

it('keeps no recall waiting for a locked page', () => {
  const { limits, passed, ask } = begin({ iops: 10 });
  ask(50, read(1));
  limits.unlockPages();
  expect(passed).toHaveLength(2);
  ask(1, read(1, true));
  limits.unlockPages();
  expect(passed).toHaveLength(51);
});

it('gives up the request of a program that is killed', () => {
  const { limits, passed, ask } = begin({ iops: 10 });
  const [first, , last] = ask(3, read(1)).map(({ request }) => request);
  expect([first, last].map((one) => limits.withdraw(one as never))).toEqual([false, true]);
  vi.runAllTimers();
  expect(passed).toHaveLength(2);
});
