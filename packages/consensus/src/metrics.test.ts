import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { ConsensusMetrics } from './metrics.ts';

it.each([
  ['holdfast_wal_flush_seconds', 'holdfast_wal_flush_seconds_count 300'],
  ['holdfast_wal_flushed_bytes_total', 'holdfast_wal_flushed_bytes_total 3000'],
  ['holdfast_wal_flushed_records_total', 'holdfast_wal_flushed_records_total 600'],
])('a scrape of %s has every flush, also the last few', async (name, line) => {
  const registry = new Registry();
  const metrics = new ConsensusMetrics(registry);
  for (let i = 0; i < 300; i++) metrics.onFlush({ records: 2, bytes: 10, seconds: 0.001 });
  expect((await registry.getSingleMetricAsString(name)).split('\n')).toContain(line);
});
