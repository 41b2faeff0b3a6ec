import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { whileQuorum } from './while-quorum.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** How the wait ends for work that is done when the peers have given all these answers. */
async function outcome(answers: (string | undefined)[]): Promise<string> {
  const work = Promise.withResolvers<void>();
  const missingPeers = async (): Promise<string | undefined> => {
    if (answers.length === 0) work.resolve();
    return answers.shift();
  };
  const ended = whileQuorum({ missingPeers }, work.promise).then(() => 'done', String);
  await vi.runAllTimersAsync();
  return ended;
}

it('gives up when the quorum stays away, also one that was there at first', async () => {
  expect(await outcome([undefined, 'h2 is missing', 'h2 is missing'])).toMatch(/h2 is missing/);
});

it('waits for slow work while the quorum only stumbles, and stops looking after it', async () => {
  expect(await outcome(['h2 is missing', undefined, 'h2 is missing', undefined])).toBe('done');
});
