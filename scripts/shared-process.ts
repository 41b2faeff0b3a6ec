/** Fails a test file that leaves clocks or timers replaced. Otherwise some later file of its process would hang. */
import { afterAll, expect, vi } from 'vitest';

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
  expect(replaced.map(([name]) => name)).toEqual([]);
});
