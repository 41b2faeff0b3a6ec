import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Catalogue } from './catalogue.ts';
import { QuorumWatch } from './quorum-watch.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QuietLog } from './testing/quiet-log.ts';

let backend: MemoryBackend;
let catalogue: Catalogue;

beforeEach(async () => {
  vi.useFakeTimers();
  backend = new MemoryBackend();
  catalogue = new Catalogue(backend, new QuorumWatch(backend), [], new QuietLog());
  catalogue.start();
  await vi.advanceTimersByTimeAsync(0);
});

afterEach(async () => {
  await catalogue.close();
  vi.useRealTimers();
});

async function expectNewVolumeListed(): Promise<void> {
  await backend.create('new', {});
  expect(await catalogue.list()).toMatchObject({ value: [{ name: 'new' }], isFresh: true });
}

it('lists at once what another host has made', () => expectNewVolumeListed());

it('does not give the next question an old list because one answer was late', async () => {
  backend.trouble = 'silence';
  const late = catalogue.list();
  await vi.advanceTimersByTimeAsync(1);
  backend.trouble = 'none';
  await vi.advanceTimersByTimeAsync(1_500);
  expect(await late).toEqual({ value: [], isFresh: false });
  await expectNewVolumeListed();
});

it('finds out by itself that an outage is over', async () => {
  backend.trouble = 'outage';
  await catalogue.list();
  await vi.advanceTimersByTimeAsync(5_500);
  backend.trouble = 'none';
  await vi.advanceTimersByTimeAsync(1_000);
  await expectNewVolumeListed();
});

it('closes without waiting for a silent cluster', async () => {
  backend.trouble = 'silence';
  await Promise.all([catalogue.list(), vi.advanceTimersByTimeAsync(2_000)]);
  await expect(catalogue.close()).resolves.toBeUndefined();
});
