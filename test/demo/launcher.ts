import { fileURLToPath } from 'node:url';

/** The command `holdfast` of tests and benchmarks: that of this checkout, or of the built tree that TEST_LAUNCHER names. */
export const LAUNCHER =
  process.env['TEST_LAUNCHER'] ?? fileURLToPath(new URL('../../bin/holdfast', import.meta.url));
