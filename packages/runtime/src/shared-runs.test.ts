import { expect, it } from 'vitest';
import { sharingRuns } from './shared-runs.ts';

it('gives all who come during a run the next one, also when it fails', async () => {
  const first = Promise.withResolvers<number>();
  let runs = 0;
  const ask = sharingRuns(async () => (++runs === 1 ? first.promise : runs));
  const early = ask();
  await new Promise(setImmediate);
  const late = [ask(), ask()];
  first.reject(new Error('failed'));
  await expect(early).rejects.toThrow('failed');
  expect([...(await Promise.all(late)), await ask()]).toEqual([2, 2, 3]);
});
