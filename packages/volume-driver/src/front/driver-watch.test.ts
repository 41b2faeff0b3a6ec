import { once } from 'node:events';
import { expect, it } from 'vitest';
import { DriverWatch } from './driver-watch.ts';

/** How often a driver that never answers is looked at until it is replaced. */
async function looksAt(isBusy: (look: number) => boolean): Promise<number> {
  const closed = new AbortController();
  let looks = 0;
  const driver = { tickMs: 1, isBusy: () => isBusy(++looks), replace: () => closed.abort() };
  await new DriverWatch(driver, (signal) => once(signal, 'abort')).run(closed.signal);
  return looks;
}

it('soon replaces a silent driver that does nothing, and late one that is busy now and then', async () => {
  expect(await looksAt(() => false)).toBe(4);
  expect(await looksAt((look) => look % 4 === 0)).toBe(50);
});

it('probes at once when somebody waits, and keeps a driver that answers', async () => {
  const closed = new AbortController();
  const driver = { tickMs: 1e6, isBusy: () => false, replace: () => expect.unreachable() };
  let probes = 0;
  const watch = new DriverWatch(driver, async () => {
    if (++probes === 3) closed.abort();
    setImmediate(() => watch.lookNow());
  });
  await watch.run(closed.signal);
  expect(probes).toBe(3);
});
