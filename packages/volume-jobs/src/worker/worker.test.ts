import type { ClusterClient } from '@holdfast/client';
import { HoldfastError, JOB_TIMES, type JobOrder, jobKey, type RunEnd } from '@holdfast/protocol';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BackupWorker } from './worker.ts';

const ORDER = { job: { kind: 'backup', volume: 1 }, due: '2026-01-01T00:00:00.000Z' } as JobOrder;

/** No heartbeat comes due by itself, however long the run takes to load. */
function stopTimers(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
}

interface Answers {
  readonly renew: () => Promise<string[]>;
  readonly end: (end: RunEnd, signal: AbortSignal) => Promise<void>;
}

/** What a worker logs that takes ORDER and gets these answers, until the signal stops it. */
async function eventsOfRun({ renew, end }: Answers, signal: AbortSignal): Promise<string[]> {
  const events: string[] = [];
  const call = async (method: string, request: RunEnd, late: AbortSignal) => {
    if (method === 'registry.job-take') return { order: ORDER };
    return method === 'registry.job-renew' ? { lost: await renew() } : end(request, late);
  };
  await new BackupWorker({
    client: { call, cluster: { identity: { name: 'h1' } } } as unknown as ClusterClient,
    // So that the run fails at once.
    dataDirectory: '/nonexistent',
    jobsMax: 1,
    report: (event) => events.push(event),
    signal,
  }).run();
  return events;
}

it("says that a run is lost when it is another's by its end, before any heartbeat has told so", async () => {
  stopTimers();
  const stop = new AbortController();
  const jobs = {
    renew: async () => [jobKey(ORDER.job)],
    end: async () => {
      stop.abort();
      throw new HoldfastError('CONFLICT', "this backup is not the worker's any more");
    },
  };
  const events = await eventsOfRun(jobs, stop.signal);
  expect(events).toEqual(['backup.begun', 'backup.lost', 'backup.failed']);
});

it('names the end of a run, so that the cluster knows it when it is told again', async () => {
  const stop = new AbortController();
  const requests: unknown[] = [];
  const jobs = {
    renew: async () => [],
    end: async ({ request }: RunEnd) => {
      stop.abort();
      if (requests.push(request) === 1) throw new HoldfastError('NO_QUORUM');
    },
  };
  await eventsOfRun(jobs, stop.signal);
  expect(requests).toEqual([expect.any(String), requests[0]]);
});

it.each([
  ['knows that end', undefined, []],
  ['has given the run to another', new HoldfastError('CONFLICT'), ['backup.lost']],
  ['does not answer in time', new HoldfastError('EINTR'), ['backup.untold']],
])(
  'asks again when a heartbeat finds the run gone after an unanswered end, and the cluster %s',
  async (_what, second, said) => {
    stopTimers();
    const stop = new AbortController();
    const jobs = {
      renew: async () => [jobKey(ORDER.job)],
      end: async (_end: RunEnd, signal: AbortSignal) => {
        signal.throwIfAborted();
        if (!stop.signal.aborted) {
          stop.abort();
          await vi.advanceTimersByTimeAsync(JOB_TIMES.renewMs);
          throw new HoldfastError('NO_QUORUM');
        }
        if (second !== undefined) throw second;
      },
    };
    const events = await eventsOfRun(jobs, stop.signal);
    expect(events).toEqual(['backup.begun', ...said, 'backup.failed']);
  },
);
