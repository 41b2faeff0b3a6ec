import { expect, it } from 'vitest';
import { WriteThrottle } from './throttle.ts';

const MiB = 2 ** 20;

/** A program that writes as fast as it may, and peers that store one chunk after the other. */
class Writer {
  nowMs = 0;
  readonly window = new WriteThrottle(() => this.nowMs);
  readonly #waiting: (() => Promise<void>)[] = [];

  /** Returns how many MiB wait. */
  fill(): number {
    while (!this.window.isFull) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const counted = this.window.count(MiB, promise);
      this.#waiting.push(() => {
        resolve();
        return counted;
      });
    }
    return this.#waiting.length;
  }

  async waitingAt(mibPerSecond: number): Promise<number> {
    for (let chunks = 0; chunks < 100; chunks++) {
      this.fill();
      this.nowMs += 1_000 / mibPerSecond;
      await this.#waiting.shift()?.();
    }
    return this.fill();
  }
}

it('begins small, and follows the speed of the peers both ways, within bounds', async () => {
  const writer = new Writer();
  const waiting = [writer.fill()];
  for (const speed of [10, 500, 5, 0.5, 20]) waiting.push(await writer.waitingAt(speed));
  expect(waiting).toEqual([2, 10, 32, 5, 2, 20]);
});

it('does not shrink because little is written, or for a chunk that failed', async () => {
  const writer = new Writer();
  for (const bytes of [MiB, 100]) await writer.window.count(bytes, Promise.resolve());
  await expect(writer.window.count(MiB, Promise.reject(new Error('down')))).rejects.toThrow('down');
  expect(writer.fill()).toBe(32);
});
