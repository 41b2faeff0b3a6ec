import { expect, it } from 'vitest';
import { MirrorLeases } from './leases.ts';

const MIRRORS = [{ name: 'shop' }];

/** The seconds at which a worker that asks every second gets the mirror. */
function grants(leases: MirrorLeases, worker: string, from: number, to: number): number[] {
  const seconds = Array.from({ length: to - from }, (_, index) => from + index);
  return seconds.filter((at) => leases.take(MIRRORS, { worker, holding: [] }, at * 1_000).length);
}

it('leaves a mirror with its worker when another peer has come to lead', () => {
  const leases = new MirrorLeases();
  expect(grants(leases, 'idle', 0, 2)).toEqual([]);
  expect(leases.take(MIRRORS, { worker: 'busy', holding: ['shop'] }, 2_000)).toEqual(MIRRORS);
  expect(grants(leases, 'idle', 3, 19)).toEqual([17, 18]);
  expect(leases.take(MIRRORS, { worker: 'busy', holding: ['shop'] }, 19_000)).toEqual([]);
});

it('gives a mirror that nobody claims to the first who asks', () => {
  expect(grants(new MirrorLeases(), 'idle', 0, 7)).toEqual([5, 6]);
});
