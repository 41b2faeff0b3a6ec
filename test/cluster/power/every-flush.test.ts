import { describe, expect, it } from 'vitest';
import { cutAtEachFlush } from './every-flush.ts';
import { WORKLOADS } from './workloads.ts';

/** For each flush. As many as wanted by hand: HOLDFAST_CUT_SEEDS=50, HOLDFAST_SEED to begin elsewhere. */
const seeds = Number(process.env['HOLDFAST_CUT_SEEDS'] ?? 2);

describe.concurrent.each(Object.entries(WORKLOADS))(
  'a power cut at each flush of %s',
  (name, { flush, tags = [] }) => {
    it('leaves all that was acknowledged, and nothing wrong', { tags }, async () => {
      const outcomes = await Array.fromAsync(cutAtEachFlush(name, { seeds }));
      expect(outcomes.filter(({ wrong }) => wrong.length > 0)).toEqual([]);
      expect(outcomes.length).toBeGreaterThan(20);
    });

    it('loses something that was acknowledged when a flush is taken out', { tags }, async () => {
      let lost: string | undefined;
      for await (const { wrong } of cutAtEachFlush(name, { seeds: 0, without: flush })) {
        lost = wrong.find((line) => /^(entry|chunk|vote|the state) /.test(line));
        if (lost !== undefined) break;
      }
      expect(lost).toBeDefined();
    });
  },
);
