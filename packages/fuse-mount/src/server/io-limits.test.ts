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

it('counts the bytes that a read has moved, and not its buffer', () => {
  const { limits, passed, ask } = begin({ bytesPerSecond: MIB });
  for (const { request } of ask(100, read(MIB))) {
    expect(passed.at(-1)?.request).toBe(request);
    limits.answered(request, 1_000);
  }
  for (const { request } of ask(1, read(MIB))) limits.answered(request, MIB);
  ask(1, read(1));
  vi.advanceTimersByTime(900);
  expect(passed).toHaveLength(101);
  vi.advanceTimersByTime(100);
  expect(passed).toHaveLength(102);
});

it('counts a short read as an operation, and none at the end of a file', () => {
  const { limits, passed, ask } = begin({ iops: 10 });
  for (const { request } of ask(50, read(MIB))) limits.answered(request, 0);
  expect(passed).toHaveLength(50);
  for (const { request } of ask(50, read(MIB))) limits.answered(request, 1);
  expect(passed).toHaveLength(52);
});

it('lets go when the limit is taken away, though no other request comes', () => {
  const { options, passed, ask } = begin({ bytesPerSecond: MIB });
  ask(12, read(MIB));
  options.policy = {};
  vi.advanceTimersByTime(100);
  expect(passed).toHaveLength(12);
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
