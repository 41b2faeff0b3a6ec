import { stat, utimes, writeFile } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { Mounted } from './support/mounted.ts';

it('cuts times before 1677 and after 2262', async () => {
  const mounted = await Mounted.start();
  onTestFinished(() => mounted.close());
  const path = mounted.path('f');
  await writeFile(path, '');
  await utimes(path, new Date('1601-01-01'), new Date('9999-01-01'));
  const { atime, mtime } = await stat(path);
  expect([atime.getUTCFullYear(), mtime.getUTCFullYear()]).toEqual([1677, 2262]);
});
