import { expect, onTestFinished, test, vi } from 'vitest';
import { cacheBytesMax } from './cluster-client.ts';

test('the chunk cache is smallest under a memory limit of 1 GiB, whatever the host has', () => {
  const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(2 ** 30);
  onTestFinished(() => limit.mockRestore());
  expect(cacheBytesMax()).toBe(128 * 2 ** 20);
});
