import { afterEach, expect, it, vi } from 'vitest';
import { MovedBytes } from './moved-bytes.ts';

afterEach(() => vi.useRealTimers());

it('takes a slow read that ends before its second try', async () => {
  vi.useFakeTimers();
  const first = Promise.withResolvers<string>();
  const again = vi.fn<() => Promise<string>>(() => new Promise(() => {}));
  const read = new MovedBytes().read(first.promise, again);
  await vi.advanceTimersByTimeAsync(10_000);
  first.resolve('first');
  expect(await read).toBe('first');
  expect(again).toHaveBeenCalledOnce();
});
