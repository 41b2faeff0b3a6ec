import { afterEach, expect, it, vi } from 'vitest';
import { LateAnswers } from './late-answers.ts';

afterEach(() => vi.useRealTimers());

it('frees the number of each answer that has not left, if the log takes it', () => {
  vi.useFakeTimers();
  const freed: number[] = [];
  const late = new LateAnswers(
    { answered: (request) => void freed.push(request) },
    { keepAnswer: (request) => request !== 6 },
  );
  for (const request of [2, 4, 6]) late.executed(request, {});
  late.answered(2);
  vi.runAllTimers();
  late.executed(8, {});
  vi.runAllTimers();
  expect(freed).toEqual([4, 8]);
});
