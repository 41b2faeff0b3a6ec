import { describe, expect, it } from 'vitest';
import { withTwoHosts } from './path-host.ts';
import { pause } from './virtual-time.ts';

const FILE_MS = 15;

/** For how long the other host looks, and how often. */
type Phase = readonly [forMs: number, everyMs: number];

/** One host makes files in a directory, and the other looks for a name there. Returns the commits for each file in the last phase. */
async function costOf(directory: string, ...phases: readonly Phase[]): Promise<number> {
  let cost = Number.NaN;
  await withTwoHosts(async (a, b, shard) => {
    await a.make('/job', 'directory');
    let files = 0;
    const make = () => Promise.all([a.make(`${directory}/${files++}`), pause(FILE_MS)]);
    const look = () =>
      expect(b.stat(`${directory}/done`)).rejects.toMatchObject({ code: 'ENOENT' });
    while (files < 100) await make();
    for (const [forMs, everyMs] of phases) {
      const before = { commits: shard.commits, files };
      let isLooking = true;
      const work = async (): Promise<void> => {
        while (isLooking) await make();
      };
      const working = work();
      const endMs = performance.now() + forMs;
      while (performance.now() < endMs) await Promise.all([look(), pause(everyMs)]);
      isLooking = false;
      await working;
      cost = (shard.commits - before.commits) / (files - before.files);
    }
  });
  return cost;
}

describe('the only writer of a volume, beside a health check on another host', () => {
  it('holds its directory, so that the looks are peeks', async () => {
    expect(await costOf('/job', [8_000, 1_000], [4_000, 1_000])).toBeLessThan(0.1);
  });
});
