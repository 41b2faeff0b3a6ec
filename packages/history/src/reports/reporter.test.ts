import type { ClusterMap } from '@holdfast/protocol';
import { Workers } from '@holdfast/runtime';
import { expect, it, onTestFinished } from 'vitest';
import { EventOutbox } from '../events/outbox.ts';
import { HISTORY_LIMITS } from '../limits.ts';
import { LastReports } from '../load/last-reports.ts';
import { HOST_REPORT, type HostReport } from './report.ts';
import { Reporter } from './reporter.ts';

/** The first report of a driver whose worker fails with a long error. */
async function firstReport(): Promise<HostReport> {
  const sent = Promise.withResolvers<HostReport>();
  const map = { peers: [{ number: 1 }] } as unknown as ClusterMap;
  const reporter = new Reporter({
    source: 'volume-driver',
    outbox: new EventOutbox(),
    workers: Object.assign(new Workers(), {
      failing: () => [{ name: 'w', failures: 3, failure: 'no\nway'.repeat(500) }],
    }),
    measure: async () => ({}),
    map: () => map,
    send: async (_, report) => sent.resolve(report),
  });
  onTestFinished(() => reporter.close());
  reporter.start();
  return HOST_REPORT.parse(await sent.promise);
}

it('reports failing workers, which a peer knows until the driver is silent', async () => {
  const last = new LastReports();
  last.take('h1', await firstReport(), 0);
  expect(last.failingWorkers(0)).toMatchObject([{ host: 'h1', name: 'w', failures: 3 }]);
  expect(last.failingWorkers(HISTORY_LIMITS.silentMs)).toEqual([]);
});
