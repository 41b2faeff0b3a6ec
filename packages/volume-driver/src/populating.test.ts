import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Populating } from './populating.ts';
import { MemoryBackend } from './testing/memory-backend.ts';
import { QuietLog } from './testing/quiet-log.ts';

describe('the claim to populate an empty volume', () => {
  let backend: MemoryBackend;
  let log: QuietLog;
  let event: PromiseWithResolvers<void>;
  /** Whether files are being added, and how many inodes there are. */
  let [isGrowing, inodes] = [false, 1];
  let isMarked = false;
  /** Milliseconds that the file system takes to change the mark, and whether it is mounted. */
  let [markingMs, isAttached] = [0, true];
  const { signal } = new AbortController();

  const on = (host: string, hasEngine = true): Populating => {
    const usageOf = async () => ({ inodes: isGrowing ? ++inodes : inodes, blocks: 0 });
    const engine = hasEngine ? { untilMounted: () => event.promise } : undefined;
    const mountRoot = {
      usageOf,
      isCopying: async () => isMarked,
      async markCopying(_: string, isCopying: boolean) {
        if (!isAttached) throw new Error('the image is not mounted');
        if (markingMs > 0) await new Promise((resolve) => setTimeout(resolve, markingMs));
        isMarked = isCopying;
      },
    };
    return new Populating({ backend, mountRoot, engine, host, log });
  };
  /** What has become of the wait of another host after so many milliseconds. */
  const waited = async (ms: number, isLate = () => false): Promise<string> => {
    let outcome = 'waits';
    const other = on('h2');
    other
      .waitUntilFree('v', () => backend.get('v'), isLate)
      .then(
        () => (outcome = 'free'),
        (error: Error) => (outcome = error.message),
      );
    await vi.advanceTimersByTimeAsync(ms);
    const reached = outcome;
    other.close();
    return reached;
  };

  beforeEach(async () => {
    vi.useFakeTimers();
    [backend, log, event] = [new MemoryBackend(), new QuietLog(), Promise.withResolvers()];
    [isGrowing, inodes, isMarked] = [false, 1, false];
    [markingMs, isAttached] = [0, true];
    await backend.create('v', {});
  });
  afterEach(() => vi.useRealTimers());

  it('keeps others waiting for as long as the copy takes, until its own Unmount', async () => {
    const first = on('h1');
    expect(await first.claim('v', 'a', signal)).toBe(true);
    expect(await first.claim('v', 'b', signal)).toBe(false);
    isGrowing = true;
    first.end('v', 'b');
    expect(await waited(120_000)).toBe('waits');
    first.end('v', 'a');
    expect(await waited(50)).toBe('free');
  });

  it('ends at once when the engine says that the Mount was for a start', async () => {
    await on('h1').claim('v', 'a', signal);
    event.resolve();
    expect(await waited(50)).toBe('free');
  });

  it('ends when the engine dies in the middle', async () => {
    await on('h1').claim('v', 'a', signal);
    inodes = 700;
    event.reject(new Error('the engine has ended'));
    expect(await waited(4_000)).toBe('free');
  });

  it.each([
    ['stays empty', false, 1_500],
    ['keeps growing', true, 31_000],
  ])('ends by itself without an engine when the volume %s', async (_, grows, ms) => {
    isGrowing = grows;
    await on('h1', false).claim('v', 'a', signal);
    expect(await waited(ms)).toBe('free');
  });

  it('is taken from a host that has died, with a warning', async () => {
    const first = on('h1');
    await first.claim('v', 'a', signal);
    first.close();
    expect(await waited(9_000)).toBe('waits');
    expect(await waited(11_000)).toBe('free');
    expect(log.events).toEqual(['volume.populate-abandoned']);
  });

  it.each([
    ['its host', (first: Populating) => first.close()],
    ['its engine', () => event.reject(new Error('the engine has ended'))],
  ])('leaves a volume that is refused when %s dies in the middle of the copy', async (_, die) => {
    const first = on('h1');
    await first.claim('v', 'a', signal);
    inodes = 700;
    await vi.advanceTimersByTimeAsync(100);
    die(first);
    expect(await waited(11_000)).toBe('free');
    await expect(on('h2').refusePartialCopy('v')).rejects.toThrow('has not finished copying');
  });

  it.each([
    ['the copy has ended', (first: Populating) => first.end('v', 'a')],
    [
      'a later driver gets the Unmount',
      (first: Populating) => {
        first.close();
        return on('h1').unmounted('v', 'a');
      },
    ],
    ["the files were a container's, whose event came late", () => event.resolve()],
  ])('leaves no mark when %s', async (_, finish) => {
    const first = on('h1');
    await first.claim('v', 'a', signal);
    inodes = 700;
    await vi.advanceTimersByTimeAsync(100);
    expect(isMarked).toBe(true);
    await Promise.resolve(finish(first));
    await vi.advanceTimersByTimeAsync(100);
    expect(isMarked).toBe(false);
  });

  it.each([
    ['before the first file is seen', 0],
    ['while the mark is written', 60],
    ['after that', 200],
  ])('leaves no mark on a block volume whose Unmount comes %s', async (_, ms) => {
    const first = on('h1');
    await first.claim('v', 'a', signal);
    [inodes, markingMs] = [700, 30];
    await vi.advanceTimersByTimeAsync(ms);
    const unmounted = first.unmounted('v', 'a');
    // The flush and the detach take longer than a search for the first file.
    await vi.advanceTimersByTimeAsync(200);
    await unmounted;
    isAttached = false;
    first.end('v', 'a');
    await vi.advanceTimersByTimeAsync(1_000);
    expect(isMarked).toBe(false);
  });

  it('keeps the mark at the Unmount of a container that does not copy', async () => {
    const first = on('h1');
    await first.claim('v', 'a', signal);
    inodes = 700;
    await vi.advanceTimersByTimeAsync(100);
    await first.unmounted('v', 'b');
    expect(isMarked).toBe(true);
    expect(await waited(1_000)).toBe('waits');
  });

  it('is named to a Mount that has run out of time', async () => {
    await on('h1').claim('v', 'a', signal);
    let rounds = 0;
    expect(await waited(1_000, () => ++rounds > 2)).toMatch(/^Docker on h1 is still copying/);
  });
});
