import { Gauge, Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { oncePerScrape } from './once-per-scrape.ts';

it('works out once for all gauges of a scrape, and anew for the next one', async () => {
  let count = 0;
  const values = oncePerScrape(() => [++count]);
  const registry = new Registry();
  for (const name of ['a', 'b'])
    new Gauge({ name, help: name, registers: [registry], collect: () => void values() });
  await registry.metrics();
  await registry.metrics();
  expect(count).toBe(2);
});
