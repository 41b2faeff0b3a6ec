import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Rounds } from './rounds.ts';

/** Rounds that end when told to; each then asks for a pause of an hour, or of so many milliseconds. */
function roundsOf(pauseMs = 3_600_000) {
  const begun: { signal: AbortSignal; end: () => void }[] = [];
  const rounds = new Rounds(async (signal) => {
    await new Promise<void>((resolve) => begun.push({ signal, end: resolve }));
    return pauseMs;
  });
  /** Resolves when round `count` has begun. */
  const begins = async (count: number) => {
    while (begun.length < count) await new Promise(setImmediate);
    return begun[count - 1]!;
  };
  return { rounds, begun, begins };
}

describe('rounds', () => {
  let world: ReturnType<typeof roundsOf>;
  afterEach(async () => {
    const stopped = world.rounds.stop();
    for (const { end } of world.begun) end();
    await stopped;
  });

  it('follow each other, after the pause that the last one asked for', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    world = roundsOf(1_000);
    world.rounds.start();
    (await world.begins(1)).end();
    await vi.advanceTimersByTimeAsync(999);
    expect(world.begun).toHaveLength(1);
    await vi.advanceTimersByTimeAsync(1);
    expect(world.begun).toHaveLength(2);
  });

  it('do not wait when woken, before the pause or in it', async () => {
    world = roundsOf();
    world.rounds.start();
    const first = await world.begins(1);
    world.rounds.wake();
    first.end();
    (await world.begins(2)).end();
    await new Promise(setImmediate);
    world.rounds.wake();
    await world.begins(3);
  });

  it('are told at once to stop, and are waited for', async () => {
    world = roundsOf();
    world.rounds.start();
    const { signal, end } = await world.begins(1);
    let isStopped = false;
    const stopped = world.rounds.stop().then(() => {
      isStopped = true;
    });
    expect(signal.aborted).toBe(true);
    await new Promise(setImmediate);
    expect(isStopped).toBe(false);
    end();
    await stopped;
  });

  it('never overlap, however they are stopped and started', async () => {
    world = roundsOf();
    world.rounds.start();
    const first = await world.begins(1);
    void world.rounds.stop();
    world.rounds.start();
    await new Promise(setImmediate);
    expect(world.begun).toHaveLength(1);
    first.end();
    const second = await world.begins(2);
    expect([first.signal.aborted, second.signal.aborted]).toEqual([true, false]);
  });
});

describe('rounds that rest', () => {
  /** Rounds that ask for two seconds, with the seconds at which they began. */
  function resting(isWatched = true) {
    vi.useFakeTimers();
    const [seconds, listeners] = [[] as number[], new Set<() => void>()];
    const onChange = (listener: () => void) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    };
    const rounds = new Rounds(async () => {
      seconds.push(performance.now() / 1000);
      return 2_000;
    }).restUnless({ onChange, isWatched: () => isWatched });
    onTestFinished(() => rounds.stop().finally(() => vi.useRealTimers()));
    rounds.start();
    const change = (): void => {
      for (const listener of listeners) listener();
    };
    return { rounds, seconds, listeners, change };
  }

  it('slow down to one a minute while nothing changes, on whole seconds', async () => {
    const { seconds } = resting();
    await vi.advanceTimersByTimeAsync(3_600_000);
    expect(seconds.slice(0, 5)).toEqual([0, 2, 4, 6, 8]);
    expect(seconds.at(-1)! - seconds.at(-2)!).toBe(60);
    expect(seconds.every(Number.isInteger)).toBe(true);
  });

  it('take up their pace at a change, and run no faster for many changes', async () => {
    const { seconds, change } = resting();
    await vi.advanceTimersByTimeAsync(3_600_000);
    await vi.advanceTimersToNextTimerAsync();
    await vi.advanceTimersByTimeAsync(10_000);
    const [fromS, before] = [performance.now() / 1000, seconds.length];
    for (let ms = 0; ms < 9_000; ms += 10) {
      change();
      await vi.advanceTimersByTimeAsync(10);
    }
    expect(seconds.slice(before).map((one) => one - fromS)).toEqual([0, 2, 4, 6, 8]);
  });

  it('keep their pace while changes may go untold', async () => {
    const { seconds } = resting(false);
    await vi.advanceTimersByTimeAsync(599_000);
    expect(seconds).toHaveLength(300);
  });

  it('know since when nothing has changed', async () => {
    const { rounds, change } = resting();
    await vi.advanceTimersByTimeAsync(5_000);
    expect(rounds.unchangedSinceMs).toBe(0);
    change();
    expect(rounds.unchangedSinceMs).toBeGreaterThanOrEqual(5_000);
    await vi.advanceTimersByTimeAsync(600_000);
    expect(rounds.unchangedSinceMs).toBe(6_000);
  });

  it('listen only while they are started', async () => {
    const { rounds, listeners } = resting();
    rounds.start();
    expect(listeners.size).toBe(1);
    await rounds.stop();
    expect(listeners.size).toBe(0);
  });
});
