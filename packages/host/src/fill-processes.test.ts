import { expect, it } from 'vitest';
import { FillProcesses } from './fill-processes.ts';

it('does not throw when the system refuses to make the process', async () => {
  // Node.js throws E2BIG at once, as it does ENOMEM.
  const fills = new FillProcesses('/nowhere', 'x'.repeat(4 * 1024 * 1024));
  expect(() => fills.start('v')).not.toThrow();
  await fills.close();
});
