/** Fails a test file that leaves clocks or timers replaced. Otherwise some later file of its process would hang. */
import { afterAll, vi } from 'vitest';

function clocks(): object {
  return { setTimeout, setInterval, setImmediate, Date, performance };
}

const before = clocks();

afterAll(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  const replaced = Object.entries(clocks()).filter(
    ([name, is]) => is !== Reflect.get(before, name),
  );
  Object.assign(globalThis, before);
  if (replaced.length > 0)
    throw new Error(`this file has left ${replaced.map(([name]) => name).join(', ')} replaced`);
});
