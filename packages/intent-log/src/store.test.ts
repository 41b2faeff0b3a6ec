import type { IntentLogId, SessionId, ShardId } from '@holdfast/protocol';
import * as fc from 'fast-check';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { frameOf } from './frame.ts';
import { IntentStore } from './store.ts';
import { MemoryDisk } from './testing/memory-disk.ts';

const ID: IntentLogId = { shard: 3 as ShardId, session: '00112233445566aa' as SessionId, epoch: 7 };
const OTHER = { ...ID, session: '00112233445566bb' as SessionId };
const SEGMENT_BYTES = 64 * 1024;

let disk: MemoryDisk;
let store: IntentStore;
const onFailure = vi.fn<(error: unknown) => void>();

function restart(segmentBytes = SEGMENT_BYTES): void {
  store = new IntentStore({ disk, segmentBytes, reserveBytes: 1, onFailure });
}

function intentOf(index: number, bytes = 3_000): Buffer {
  return Buffer.alloc(bytes, `entry ${index} `);
}

/** A mount's end of a log. */
class Writer {
  readonly id: IntentLogId;
  readonly send: (frame: Buffer) => void;
  sent = 0;
  settled = 1;
  acknowledged = 0;
  isRefused = false;

  constructor(id = ID, owner = 'node/1') {
    this.id = id;
    store.begin(id, owner);
    this.send = store.attach(id, {
      durable: () => {
        this.acknowledged += 1;
      },
      refused: () => {
        this.isRefused = true;
      },
    });
  }

  queue(bytes?: number): void {
    this.sent += 1;
    this.send(frameOf({ index: this.sent, settled: this.settled }, intentOf(this.sent, bytes)));
  }

  /** Appends entries, of which the shard lacks only the last `kept`. */
  add(count = 1, kept = Number.POSITIVE_INFINITY): this {
    for (let done = 0; done < count; done++) {
      this.settled = Math.max(this.settled, this.sent + 2 - kept);
      this.queue();
      store.flush();
    }
    return this;
  }
}

/** The positions of a log's entries. That of a damaged one is negative. */
function taken(id = ID): number[] {
  return store.take(id, 1).map(({ index, intent }) => {
    if (intent.length === 0) return -index;
    expect(intentOf(index).equals(intent)).toBe(true);
    return index;
  });
}

const refusal = (code: string): unknown => expect.objectContaining({ code });

beforeEach(() => {
  onFailure.mockClear();
  disk = new MemoryDisk();
  restart();
});

describe('an intent log', () => {
  it('has after a restart what it took, without what the shard had', () => {
    expect(new Writer().add(5, 3).acknowledged).toBe(5);
    restart();
    expect(taken()).toEqual([3, 4, 5]);
  });

  it('acknowledges nothing before the flush, and shares that with other logs', () => {
    const writers = [new Writer(), new Writer(OTHER)];
    const write = vi.spyOn(disk, 'write');
    for (const writer of writers) writer.queue();
    expect(writers.map(({ acknowledged }) => acknowledged)).toEqual([0, 0]);
    store.flush();
    expect(writers.map(({ acknowledged }) => acknowledged)).toEqual([1, 1]);
    expect(write).toHaveBeenCalledOnce();
  });

  it('is known after a restart when it is empty, however much others have written since', () => {
    store.begin(ID, 'node/1');
    new Writer(OTHER).add(200, 2);
    restart();
    expect(taken()).toEqual([]);
  });

  it('takes nothing more once a leader has asked', () => {
    const writer = new Writer().add();
    expect(taken()).toEqual([1]);
    expect(writer.add()).toMatchObject({ isRefused: true, acknowledged: 1 });
    expect(taken()).toEqual([1]);
  });

  it('is not begun again once it was read, or after a restart, which forgets that', () => {
    store.begin(ID, 'node/1');
    store.begin(ID, 'node/1');
    taken();
    expect(() => new Writer()).toThrow(refusal('CONFLICT'));
    restart();
    expect(() => new Writer()).toThrow(refusal('CONFLICT'));
  });

  it.each([
    ['skips a position', frameOf({ index: 3, settled: 1 }, intentOf(3))],
    ['repeats one', frameOf({ index: 1, settled: 1 }, intentOf(1))],
    ['settles what has not come', frameOf({ index: 2, settled: 3 }, intentOf(2))],
    ['was changed on its way', frameOf({ index: 2, settled: 1 }, intentOf(2)).fill(0, 99, 100)],
  ])('ends at an entry that %s', (_, frame) => {
    const writer = new Writer().add();
    writer.send(frame);
    expect(writer.add()).toMatchObject({ isRefused: true, acknowledged: 1 });
    expect(taken()).toEqual([1]);
  });

  it('takes no more than a leader can replay', () => {
    restart(8 * 2 ** 20);
    const writer = new Writer();
    while (!writer.isRefused) writer.queue(1_000_000);
    expect(writer.sent).toBe(8);
  });

  it.each([2, 3, 4])('ends with a damaged entry at %i, and shows none behind it', (index) => {
    new Writer().add(4);
    for (const segment of disk.segments.values())
      segment.fill(0, segment.indexOf(intentOf(index)), segment.indexOf(intentOf(index)) + 1);
    const expected = [1, 2, 3, 4].slice(0, index).with(-1, -index);
    expect(taken()).toEqual(expected);
    restart();
    expect(taken()).toEqual(expected);
  });

  it.each([
    { what: 'a torn write', later: 0, isEndKnown: false, expected: [1] },
    { what: 'damage if it was acknowledged', later: 0, isEndKnown: true, expected: [1, -2] },
    { what: 'damage if another write follows', later: 1, isEndKnown: false, expected: [1, -2] },
  ])('takes a gap within one write for $what', ({ later, isEndKnown, expected }) => {
    const writer = new Writer().add();
    const ends = disk.readEnds();
    for (const bytes of [100, 100]) writer.queue(bytes);
    store.flush();
    writer.add(later);
    if (!isEndKnown) disk.ends = ends;
    for (const segment of disk.segments.values()) segment[segment.indexOf(intentOf(2, 100))] = 0;
    restart();
    expect(taken()).toEqual(expected);
  });

  it('ends with a damaged entry when no trace is left of its last writes, however many logs come and go', () => {
    const writer = new Writer().add(2);
    const before = [...disk.segments].map(([name, bytes]) => [name, Buffer.from(bytes)] as const);
    writer.add(2);
    for (const [name, bytes] of before) disk.segments.set(name, bytes);
    restart();
    for (let epoch = 1; epoch < 20; epoch++) new Writer({ ...OTHER, epoch }).add();
    restart();
    expect([taken(), taken({ ...OTHER, epoch: 19 })]).toEqual([[1, 2, -3], [1]]);
    expect(disk.ends).toHaveLength(2 * 16);
  });

  it('is whole when the record of its end lags or is damaged', () => {
    const writer = new Writer().add(2);
    const lagging = disk.readEnds();
    writer.add();
    for (const ends of [lagging, disk.readEnds().fill(9, 10, 11)]) {
      disk.ends = ends;
      restart();
      expect(taken()).toEqual([1, 2, 3]);
    }
  });

  it('ends with a damaged entry when a segment has lost its end, as long as the log is there', () => {
    new Writer().add(4);
    for (const [name, segment] of disk.segments)
      disk.segments.set(name, segment.subarray(0, segment.indexOf(intentOf(3))));
    restart();
    new Writer(OTHER).add();
    expect([taken(), taken(OTHER)]).toEqual([[1, 2, -3], [1]]);
    restart();
    expect(taken()).toEqual([1, 2, -3]);
    for (const { shard, session } of [ID, OTHER]) store.ended(shard, session);
    const later = { ...ID, session: 'later' as IntentLogId['session'] };
    new Writer(later).add();
    restart();
    expect(taken(later)).toEqual([1]);
  });

  it('keeps at rest only the segments that it needs, and then one', () => {
    const slow = new Writer(OTHER).add();
    const busy = new Writer().add(80);
    const settle = ({ send, sent }: Writer) => send(frameOf({ index: 0, settled: sent + 1 }));
    const afterRest = (): number => {
      store.shrink();
      return disk.segments.size;
    };
    expect(afterRest()).toBe(6);
    settle(busy);
    expect(afterRest()).toBe(2);
    settle(slow);
    expect(afterRest()).toBe(1);
    busy.add();
    restart();
    expect([taken(), taken(OTHER)]).toEqual([[81], []]);
  });

  it('ends when the disk fails, and the next one is written elsewhere', () => {
    const writer = new Writer().add();
    disk.tear = () => false;
    expect(writer.add(2)).toMatchObject({ isRefused: true, acknowledged: 1 });
    expect(onFailure).toHaveBeenCalledOnce();
    expect(new Writer(OTHER).add().acknowledged).toBe(1);
    restart();
    expect([taken(), taken(OTHER)]).toEqual([[1], [1]]);
  });
});

describe('the logs of a session', () => {
  it('keep the last one until the next one is used', () => {
    new Writer().add();
    const next = new Writer({ ...ID, epoch: 8 });
    expect(taken()).toEqual([1]);
    next.add();
    expect(() => taken()).toThrow(refusal('NOT_FOUND'));
    restart();
    expect(() => taken()).toThrow(refusal('NOT_FOUND'));
    expect(taken(next.id)).toEqual([1]);
  });

  it.each([
    ['a higher', 9],
    ['after a step of the clock, a lower', 5],
  ])('stay when the first entry of an older log comes late, with %s epoch', (_, epoch) => {
    const [older, newer] = [new Writer(), new Writer({ ...ID, epoch })];
    older.add();
    newer.add();
    expect(taken(newer.id)).toEqual([1]);
  });

  it('keep their entries when an older log is begun and written, both late', () => {
    const newer = new Writer({ ...ID, epoch: 9 }).add();
    new Writer().add();
    expect(taken(newer.id)).toEqual([1]);
  });

  it('are gone with it', () => {
    const writer = new Writer().add();
    store.begin(OTHER, 'node/1');
    store.ended(ID.shard, ID.session);
    expect(writer.isRefused).toBe(true);
    expect(() => taken()).toThrow(refusal('NOT_FOUND'));
    expect(store.sessions).toEqual([[ID.shard, OTHER.session]]);
  });

  it('count against their owner also after a restart', () => {
    restart(2 ** 20);
    for (let epoch = 100; epoch < 356; epoch++) store.begin({ ...ID, epoch }, 'node/1');
    restart(2 ** 20);
    expect(() => store.begin(ID, 'node/1')).toThrow(refusal('OVERLOADED'));
    store.begin(ID, 'node/2');
  });
});

describe('segments', () => {
  it('are reused while entries come and go, beside a log that nobody settles', () => {
    new Writer(OTHER).add(2);
    new Writer().add(500, 4);
    expect(disk.segments.size).toBe(3);
    restart();
    expect([taken(OTHER), taken()]).toEqual([
      [1, 2],
      [497, 498, 499, 500],
    ]);
  });

  it('are given back when a long log has settled', () => {
    const writer = new Writer().add(150);
    expect(disk.segments.size).toBeGreaterThan(8);
    writer.add(50, 1);
    expect(disk.segments.size).toBeLessThanOrEqual(4);
  });

  it('are not made on a disk that is nearly full, where those that exist go on serving', () => {
    const writer = new Writer().add(50, 1);
    disk.free = SEGMENT_BYTES;
    expect(writer.add(100, 1).isRefused).toBe(false);
    expect(writer.add(100).isRefused).toBe(true);
    expect(onFailure.mock.calls).toEqual([[refusal('OVERLOADED')]]);
    expect(taken().at(-1)).toBe(writer.acknowledged);
  });
});

it('has all that was acknowledged and is not settled, whenever the power is cut', async () => {
  const step = fc.record({
    by: fc.nat(2),
    count: fc.nat(3),
    kept: fc.nat(12),
    tells: fc.boolean(),
    rests: fc.boolean(),
  });
  const life = fc.tuple(fc.array(step, { size: 'large' }), fc.func(fc.boolean()));
  const property = fc.property(fc.array(life, { maxLength: 4 }), (lives) => {
    disk = new MemoryDisk();
    restart();
    const all: Writer[] = [];
    for (const [steps, survives] of lives) {
      let sector = 0;
      const shards = [1, 2, 3].map((one) => (all.length + one) as ShardId);
      const writers = shards.map((shard) => new Writer({ ...ID, shard }));
      all.push(...writers);
      for (const [at, { by, count, kept, tells, rests }] of steps.entries()) {
        const writer = writers[by] as Writer;
        writer.settled = Math.max(writer.settled, writer.sent + 1 - kept);
        if (tells) writer.send(frameOf({ index: 0, settled: writer.settled }));
        if (rests) store.shrink();
        if (at === steps.length - 1) disk.tear = () => survives(sector++);
        for (let done = 0; done < count; done++) writer.queue();
        store.flush();
      }
      disk.tear = undefined;
      restart();
      for (const { id, settled, acknowledged } of all) {
        const found = taken(id);
        for (let index = settled; index <= acknowledged; index++) expect(found).toContain(index);
        expect(found.filter((index) => index < 0)).toEqual([]);
      }
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 150 });
});
