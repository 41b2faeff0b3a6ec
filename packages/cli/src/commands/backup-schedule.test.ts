import type { JobRuns } from '@holdfast/protocol';
import { describe, expect, it } from 'vitest';
import { runLines } from './backup-schedule.ts';

const NOW_MS = Date.parse('2026-11-23T12:00:00.000Z');
const ASKED_AT = '2026-11-23T11:00:00.000Z';
const RUNS: JobRuns = { since: '2026-11-23T10:00:00.000Z', done: 1, failures: 0 };

function waiting(runs: Partial<JobRuns>): string[] {
  return runLines('@daily', { ...RUNS, ...runs }, NOW_MS).filter((line) =>
    line.startsWith('waiting:'),
  );
}

describe('what is shown of a schedule of jobs', () => {
  it('names a run that was asked for or missed, and who has to take it', () => {
    expect(waiting({ askedAt: ASKED_AT })).toEqual([
      expect.stringMatching(`the run of ${ASKED_AT}; a host whose backup worker runs`),
    ]);
    expect(waiting({ since: '2026-11-22T10:00:00.000Z' })).toEqual([
      expect.stringContaining('2026-11-23T00:00:00.000Z'),
    ]);
  });

  it('names none that is done, runs, or is not due yet', () => {
    const claim = { due: ASKED_AT, worker: 'w', host: 'h1', since: ASKED_AT };
    expect(waiting({ askedAt: ASKED_AT, due: ASKED_AT })).toEqual([]);
    expect(waiting({ askedAt: ASKED_AT, claim })).toEqual([]);
    expect(waiting({})).toEqual([]);
  });
});
