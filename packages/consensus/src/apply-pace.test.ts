import { expect, it } from 'vitest';
import { ApplyPace } from './apply-pace.ts';

it('pauses after each 20 ms, and lets nothing overtake a pause', async () => {
  const pace = new ApplyPace(() => 2 ** 20);
  expect(pace.after(15)).toBeUndefined();
  const pause = pace.after(15);
  expect(pause).toBeDefined();
  expect(pace.after(1)).toBe(pause);
  await pause;
  expect(pace.after(1)).toBeUndefined();
});

it('does not pause while the log has grown too long', () => {
  expect(new ApplyPace(() => 2 ** 30).after(100)).toBeUndefined();
});
