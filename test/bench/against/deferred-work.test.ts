import { describe, expect, it } from 'vitest';
import { machineUsage, processCpuMs, type Usage, untilIdle } from './deferred-work.ts';

const MIB = 2 ** 20;
const RESTING = { cpuMs: 50, writtenBytes: 0 };

/** Gives these samples, and then those of a machine at rest. */
function machine(...samples: Usage[]): { taken: number; next: () => Promise<Usage> } {
  const state = { taken: 0, next: async () => samples[state.taken++] ?? RESTING };
  return state;
}

describe('the wait for an idle machine', () => {
  it('counts what is used beyond the resting rate, also after a short pause', async () => {
    const busy = machine({ cpuMs: 850, writtenBytes: 0 }, RESTING, {
      cpuMs: 50,
      writtenBytes: 9 * MIB,
    });
    expect(await untilIdle(busy.next, RESTING, 2)).toEqual({ cpuMs: 800, writtenBytes: 9 * MIB });
    expect(busy.taken).toBe(5);
  });

  it('ends also when the machine never comes to rest', async () => {
    const never = async (): Promise<Usage> => ({ cpuMs: 1_050, writtenBytes: 0 });
    expect((await untilIdle(never, RESTING, 2)).cpuMs).toBe(120_000);
  });
});

it('reads the processor time that this process knows of, and none of a process that is gone', () => {
  const own = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1000;
  const before = own();
  const read = processCpuMs(process.pid);
  // Each of the two fields is rounded down to a tick.
  expect(read).toBeGreaterThan(before - 20);
  expect(read).toBeLessThanOrEqual(own());
  expect(machineUsage().cpuMs).toBeGreaterThan(0);
  expect(processCpuMs(2 ** 30)).toBe(0);
});
