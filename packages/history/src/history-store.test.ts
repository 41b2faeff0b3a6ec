import { appendFileSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { catchUp, firstCatchUpPoint } from './catch-up.ts';
import type { ReportedEvent } from './events/event.ts';
import { BUCKETS } from './limits.ts';
import { HOST_REPORT } from './reports/report.ts';
import { loadOf, START_MS, StoreBench, written } from './testing/store-bench.ts';

const HOUR_MS = 3_600_000;
const PEER = { name: 'h1', isPeer: true };

function eventOf(id: string, fields: Partial<ReportedEvent> = {}): ReportedEvent {
  const at = new Date(START_MS).toISOString();
  return { id, at, count: 1, kind: 'mount.served', level: 'info', text: id, ...fields };
}

const textsOf = ({ store }: StoreBench): string[] =>
  store.events.find({ limit: 1_000 }).events.map(({ text }) => text);

/** Reports of h1, one each five seconds, to all these stores. Undefined is a report that is lost. */
function run(benches: readonly StoreBench[], bytes: readonly (number | undefined)[]): void {
  for (const writtenBytes of bytes) {
    (benches[0] as StoreBench).clock.nowMs += 5_000;
    if (writtenBytes !== undefined)
      for (const bench of benches) bench.report('h1', written(writtenBytes));
  }
}

/** Bytes a second in the first points. */
async function rates(bench: StoreBench, points: number, query = {}): Promise<unknown[]> {
  bench.clock.nowMs += 10_000;
  const { series } = await bench.history(query);
  return series.writtenBytesPerSecond.slice(0, points);
}

const ringsOf = ({ directory }: StoreBench): string[] =>
  readdirSync(directory)
    .filter((name) => name.endsWith('.ring'))
    .map((name) => join(directory, name));

describe('load', () => {
  it('has a gap where nothing was reported, and zero where a volume was idle', async () => {
    const bench = await StoreBench.open();
    run([bench], [50, undefined, 100]);
    bench.clock.nowMs += 5_000;
    bench.report('h1', loadOf());
    expect(await rates(bench, 4, { host: 'h1' })).toEqual([10, null, 20, 0]);
    expect(await rates(bench, 4, { volume: 'db' })).toEqual([10, null, 20, 0]);
    expect(await rates(bench, 2, { host: 'other' })).toEqual([null, null]);
  });

  it('is even when reports arrive unevenly', async () => {
    const bench = await StoreBench.open();
    for (const ms of [4_900, 5_200, 4_700, 5_300, 4_900]) {
      bench.clock.nowMs += ms;
      bench.report('h1', { ...written(ms), ms });
    }
    expect(await rates(bench, 5)).toEqual([1_000, 1_000, 1_000, 1_000, 1_000]);
  });

  it('of the cluster sums disks, averages processors, and takes percentiles of all requests', async () => {
    const bench = await StoreBench.open();
    const requests = (bucket: number, count: number): number[] =>
      Array.from({ length: BUCKETS }, (_, at) => (at === bucket ? count : 0));
    const disk = { totalBytes: 1_000, freeBytes: 400, usedBytes: 500 };
    bench.clock.nowMs += 5_000;
    bench.store.take(PEER, { source: 'peer', load: loadOf({ disk, cpuShare: 0.2 }) });
    bench.report('h1', loadOf({ cpuShare: 0.2, requests: requests(1, 98) }));
    bench.report('h2', loadOf({ disk, cpuShare: 0.8, requests: requests(12, 2) }));
    const figures = { freeBytes: 800, cpuShare: 0.5, latencyP99Seconds: 0.625 };
    expect((await bench.store.ask({ ask: 'load' })).cluster).toMatchObject(figures);
    bench.clock.nowMs += 10_000;
    expect((await bench.history()).series).toMatchObject({
      freeBytes: [800],
      cpuShare: [0.5],
      latencyP99Seconds: [0.625],
    });
  });

  it('outlives a restart, in coarser points as it ages, and shows nothing of an earlier turn of a ring', async () => {
    const bench = await StoreBench.open();
    run([bench], [3_600]);
    await bench.store.save();
    await bench.restart();
    run([bench], [3_600]);
    await bench.store.save();
    bench.clock.nowMs += 1.5 * HOUR_MS;
    expect(await rates(bench, 2)).toEqual([120, null]);
    const lastHour = await bench.history({ sinceMs: bench.clock.nowMs - HOUR_MS });
    expect(new Set(lastHour.series.writtenBytesPerSecond)).toEqual(new Set([null]));
    bench.clock.nowMs += 72 * HOUR_MS;
    expect(await rates(bench, 2)).toEqual([2, null]);
  });

  it('keeps its files at a fixed size while the rings turn', async () => {
    const bench = await StoreBench.open();
    for (let hour = 0; hour < 2_400; hour += 50) {
      bench.clock.nowMs += 50 * HOUR_MS;
      run([bench], [5, 10]);
      await bench.store.save();
    }
    expect(await rates(bench, 2, { sinceMs: bench.clock.nowMs - 10_000 })).toEqual([1, 2]);
    expect(Math.max(...ringsOf(bench).map((path) => statSync(path).size))).toBeLessThan(1_050_000);
  });

  it('loses only a damaged slot, and begins a file of another version anew', async () => {
    const bench = await StoreBench.open();
    run([bench], [50, 100]);
    await bench.store.save();
    const damage = (at: (bytes: Buffer) => number): void => {
      for (const path of ringsOf(bench)) {
        const bytes = readFileSync(path);
        bytes.writeUInt8(bytes.readUInt8(at(bytes)) ^ 2, at(bytes));
        writeFileSync(path, bytes);
      }
    };
    damage((bytes) => bytes.indexOf(Buffer.from(Float32Array.of(50).buffer)) + 2);
    await bench.restart();
    expect(await rates(bench, 2)).toEqual([null, 20]);
    damage(() => 8);
    await bench.restart();
    expect(await rates(bench, 2)).toEqual([null, null]);
    expect(bench.warnings).toMatchObject([{ event: 'history.damaged' }, {}]);
  });

  it('of the present has containers and services, but not those of a silent host', async () => {
    const bench = await StoreBench.open();
    const containers = [{ volume: 'db', name: 'shop_db.1.x', service: 'shop_db' }];
    bench.store.take(PEER, { source: 'volume-driver', containers });
    bench.report('h1', written(500));
    bench.report('h2', written(500));
    expect((await bench.store.ask({ ask: 'load' })).volumes).toMatchObject([
      {
        name: 'db',
        load: { writtenBytesPerSecond: 200, latencyMeanSeconds: 0.001 },
        containers: [{ name: 'shop_db.1.x', host: 'h1' }],
        services: ['shop_db'],
      },
    ]);
    bench.clock.nowMs += 15_000;
    const { hosts, volumes } = await bench.store.ask({ ask: 'load' });
    expect(volumes).toEqual([]);
    expect(hosts[0]).toEqual({ name: 'h1', reportedAt: new Date(START_MS).toISOString() });
  });

  it('tells the days until a disk is full, though it was made larger, and none for one that stays', async () => {
    const bench = await StoreBench.open();
    for (let hour = 1; hour <= 48; hour++) {
      bench.clock.nowMs += HOUR_MS;
      const totalBytes = hour < 24 ? 1e11 : 288e9;
      const disk = { totalBytes, freeBytes: totalBytes - hour * 1e9, usedBytes: 0 };
      bench.report('fills', loadOf({ disk }));
      bench.report('stays', loadOf({ disk: { totalBytes: 1e12, freeBytes: 1e9, usedBytes: 0 } }));
    }
    await bench.store.forecast();
    const { daysUntilFull, hosts } = await bench.store.ask({ ask: 'load' });
    expect([daysUntilFull, ...hosts.map((host) => host.daysUntilFull)]).toEqual([
      10,
      10,
      undefined,
    ]);
  });
});

describe('events', () => {
  it('outlive a restart without their damaged and torn lines, and go after 30 days', async () => {
    const bench = await StoreBench.open();
    for (const id of ['first', 'second', 'third']) {
      bench.store.take(PEER, { source: 'peer', events: [eventOf(id)] });
      await bench.store.saveEvents();
    }
    const path = join(bench.directory, 'events');
    writeFileSync(path, readFileSync(path, 'utf8').replace('"second"', '"secant"'));
    appendFileSync(path, '\n0000');
    await bench.restart();
    expect(textsOf(bench)).toEqual(['first', 'third']);
    expect(bench.warnings).toMatchObject([{ event: 'history.damaged', damage: 2 }]);
    bench.clock.nowMs += 721 * HOUR_MS;
    await bench.store.save();
    expect(textsOf(bench)).toEqual([]);
  });

  it('come once after a cursor, in pages, and again when they repeat', async () => {
    const { store } = await StoreBench.open();
    const events = ['a', 'b', 'c'].map((id) => eventOf(id));
    for (const _ of ['first try', 'second try']) store.take(PEER, { source: 'peer', events });
    const first = store.events.find({ after: 0, limit: 2 });
    const second = store.events.find({ after: first.cursor, limit: 2 });
    expect(first).toMatchObject({ events: [{ text: 'a' }, { text: 'b' }], hasMore: true });
    expect(second).toMatchObject({ events: [{ text: 'c' }], hasMore: false });
    store.take(PEER, { source: 'peer', events: [eventOf('a', { count: 2 })] });
    const third = store.events.find({ after: second.cursor, limit: 2 });
    expect(third.events).toMatchObject([{ text: 'a', count: 2 }]);
  });
});

describe('a hostile host', () => {
  const GUEST = { name: 'guest', isPeer: false };

  it("tells only of itself, changes no other's event, and has no time to come", async () => {
    const { store } = await StoreBench.open();
    store.take(PEER, { source: 'peer', events: [eventOf('id')] });
    const at = '2099-01-01T00:00:00.000Z';
    const forged = { at, count: 2, host: 'h1', by: 'root', topic: 'health', text: '\u001b[2Jx' };
    store.take(GUEST, HOST_REPORT.parse({ source: 'peer', events: [eventOf('id', forged)] }));
    expect(store.events.find({ limit: 9 }).events).toEqual([
      eventOf('h1/id', { text: 'id', reportedBy: 'h1' } as object),
      eventOf('guest/id', {
        count: 2,
        text: ' [2Jx',
        host: 'guest',
        reportedBy: 'guest',
      } as object),
    ]);
    const events = [eventOf('other', { kind: 'volume.removed' })];
    expect(() => store.take(GUEST, { source: 'mount', events })).toThrow(/only a peer/);
  });

  it('is refused when it reports too often, or for too many parts', async () => {
    const { store } = await StoreBench.open();
    const flood = (sourceOf: (count: number) => string) => () => {
      for (let count = 0; count < 201; count++)
        store.take(GUEST, { source: sourceOf(count), load: loadOf() });
    };
    expect(flood(String)).toThrow(/too many parts/);
    expect(flood(() => '0')).toThrow(/too often/);
  });

  it.each([
    { ms: 1e9 },
    { readBytes: Number.NaN },
    { operations: -1 },
    { requests: [1] },
    { volumes: [{ ...written(1), name: '../x' }] },
  ])('is refused the load %o', (fields) => {
    expect(HOST_REPORT.safeParse({ source: '', load: loadOf() }).success).toBe(true);
    expect(HOST_REPORT.safeParse({ source: '', load: loadOf(fields) }).success).toBe(false);
  });
});

describe('a peer that was away', () => {
  it('gets the load and the events that it missed, and counts nothing twice', async () => {
    const away = await StoreBench.open();
    const there = await StoreBench.open(away.clock);
    run([away, there], [600]);
    run([there], [1_200]);
    there.store.take(PEER, { source: 'peer', events: [eventOf('missed')] });
    run([away, there], [1_800]);
    for (const [into, from] of [
      [away, there],
      [there, away],
      [away, there],
    ] as const)
      await catchUp(into.store, from.store.ask, firstCatchUpPoint(into.store), away.clock.nowMs);
    await away.store.save();
    await away.restart();
    expect(textsOf(away)).toEqual(['missed']);
    for (const bench of [away, there])
      expect(await rates(bench, 3, { volume: 'db' })).toEqual([120, 240, 360]);
    away.clock.nowMs += 2 * HOUR_MS;
    for (const bench of [away, there]) expect(await rates(bench, 1)).toEqual([60]);
  });
});
