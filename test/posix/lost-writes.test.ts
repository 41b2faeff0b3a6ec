import * as fs from 'node:fs/promises';
import { HoldfastError } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Mounted } from './support/mounted.ts';

it('tells a writer at its close that writes are lost, and not a reader who closes before', async () => {
  const mounted = await Mounted.start();
  onTestFinished(() => mounted.close());
  const writer = await fs.open(mounted.path('f'), 'w');
  vi.spyOn(mounted.fileSystem, 'flush').mockRejectedValueOnce(new HoldfastError('SESSION_EXPIRED'));
  const [read] = await Promise.allSettled([fs.readFile(mounted.path('f'))]);
  await expect(writer.close()).rejects.toMatchObject({ code: 'EIO' });
  expect(read.status).toBe('fulfilled');
});
