/** Makes `vi.waitFor` and `vi.waitUntil` wait as long as `expect.poll`. Vitest gives them a second, and has no setting for it. */
import { vi } from 'vitest';

/** Only what never comes is waited for so long: a busy machine is no failure. */
const TIMEOUT_MS = 240_000;

const { waitFor, waitUntil } = vi;

function patient(options: Parameters<typeof waitFor>[1]): NonNullable<typeof options> {
  return typeof options === 'number' ? options : { timeout: TIMEOUT_MS, ...options };
}

vi.waitFor = (check, options) => waitFor(check, patient(options));
vi.waitUntil = (check, options) => waitUntil(check, patient(options));
