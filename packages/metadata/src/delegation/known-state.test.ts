import { type BatchStep, encode, type InodeNumber, ROOT_INODE } from '@holdfast/protocol';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { chunkKey, inodeKey, KIND, keyAfter, parseKey, regionKey } from '../format/keys.ts';
import { freedChunks } from '../gc/background.ts';
import { chunkExtent, chunkId, inlineExtent, TestShard } from '../test-shard.ts';
import { DelegatedVolume } from './delegated-volume.ts';
import { type AskRecords, KnownState } from './known-state.ts';

const MiB = 2 ** 20;

let shard: TestShard;
let kindsAsked: number[];
beforeEach(() => {
  shard = new TestShard();
  kindsAsked = [];
});

const ask: AskRecords = (from, count) => {
  const { volume, kind } = parseKey(from);
  if (volume !== 0) kindsAsked.push(kind);
  return shard.view({ view: 'records', from, count });
};
const timesAsked = (kind: number): number => kindsAsked.filter((one) => one === kind).length;
const byteAt = (ino: InodeNumber, offset: number) =>
  ({ view: 'extents', ino, offset, length: 1 }) as const;

function writeOfChunk(ino: InodeNumber, extents = [chunkExtent(0, 15, 2)]): BatchStep {
  return {
    timeNs: 1n,
    operation: { op: 'write-extents', ino, extents, append: false, killPrivileges: false },
  };
}

function hold(): DelegatedVolume {
  shard.do({ op: 'acquire-delegation', mode: 'write' });
  return new DelegatedVolume({ session: shard.session, volume: shard.volume, ask });
}

describe('what a holder asks for', () => {
  it('is few pages when a program goes through files backwards', async () => {
    const names = Array.from({ length: 600 }, (_, file) => String(1000 + file));
    const inos = names.map((name) => shard.create(name).ino);
    for (const ino of inos) shard.write(ino, chunkExtent(0, 1, 1));
    const held = hold();
    const lookups = names.map((name) => ({ view: 'lookup', parent: ROOT_INODE, name }) as const);
    for (const look of [...lookups, ...inos.map((ino) => byteAt(ino, 0))].reverse())
      expect(await held.view(look)).toEqual(await shard.view(look));
    for (const kind of [KIND.dentry, KIND.inode, KIND.region])
      expect(timesAsked(kind)).toBeLessThanOrEqual(10);
  });

  it('is few pages, too, for the inline bytes and the locks of such files', async () => {
    const inos = Array.from({ length: 300 }, (_, file) => shard.create(String(file)).ino);
    for (const ino of inos) shard.write(ino, inlineExtent(0, 'x'.repeat(2_000)));
    shard.do({ op: 'acquire-delegation', mode: 'write' });
    const counted = vi.fn<typeof ask>(ask);
    const held = new DelegatedVolume({
      session: shard.session,
      volume: shard.volume,
      ask: counted,
    });
    const lock = { family: 'flock', owner: '1', type: 'write', start: 0, end: 1, pid: 1 } as const;
    for (const ino of inos.reverse())
      for (const look of [byteAt(ino, 0), { view: 'test-lock', ino, lock } as const])
        expect(await held.view(look)).toEqual(await shard.view(look));
    expect(counted.mock.calls.length).toBeLessThan(40);
  });

  it('is each page of a large file once, however many readers jump about in it', async () => {
    const { ino } = shard.create('large');
    const offsets = Array.from({ length: 256 }, (_, at) => ((at * 101 + 7) % 256) * MiB);
    shard.write(ino, ...offsets.map((offset) => chunkExtent(offset, 1, 1)));
    const held = hold();
    await Promise.all(
      offsets.filter((offset) => offset > 0).map((offset) => held.view(byteAt(ino, offset))),
    );
    expect(timesAsked(KIND.region)).toBe(4);
  });

  it('is the length of a chunk once, even when it forgets all else', async () => {
    const { ino } = shard.create('file');
    shard.write(ino, chunkExtent(0, 10, 1), inlineExtent(5, 'x'));
    const held = hold();
    await held.view(byteAt(ino, 0));
    held.forget();
    expect(await held.view(byteAt(ino, 0))).toEqual(await shard.view(byteAt(ino, 0)));
    expect(timesAsked(KIND.chunk)).toBe(1);
  });

  it.each([false, true])(
    'is nothing of what it overwrites (with a snapshot: %s)',
    async (hasSnapshot) => {
      const { ino } = shard.create('file');
      shard.write(ino, chunkExtent(0, 10, 1), inlineExtent(10, 'bytes'));
      if (hasSnapshot) shard.do({ op: 'create-snapshot', name: 's' });
      const held = hold();
      const step = writeOfChunk(ino);
      expect(await held.execute(step, { done: () => {} })).toMatchObject({ ok: true });
      expect([KIND.chunk, KIND.blob, KIND.versions].map(timesAsked)).toEqual([0, 0, 0]);
      shard.do({ op: 'batch', steps: [step], nextInode: held.nextInode });
      expect(await freedChunks(shard.state, 0, 9)).toHaveLength(hasSnapshot ? 0 : 1);
    },
  );
});

it('counts a record as memory only for as long as it is kept', () => {
  const state = new KnownState(ask);
  const key = inodeKey(shard.volume, ROOT_INODE);
  for (let times = 0; times < 9; times++) state.put(key, new Uint8Array(MiB));
  expect(Math.round(state.bytes / MiB)).toBe(1);
  state.delete(key);
  expect(Math.round(state.bytes / MiB)).toBe(0);
});

it('keeps its own changes when a page brings the older records', async () => {
  const changed = inodeKey(shard.volume, shard.create('changed').ino);
  const deleted = inodeKey(shard.volume, shard.create('deleted').ino);
  hold();
  const state = new KnownState(ask);
  state.put(changed, Uint8Array.of(7));
  state.delete(deleted);
  await state.ask(inodeKey(shard.volume, ROOT_INODE));
  expect([state.get(changed), state.get(deleted)]).toEqual([Uint8Array.of(7), undefined]);
});

it('takes no records older than those it fetched before, and only the newest after a reset', async () => {
  const indexes = [7, 9, 8, 9, 9];
  const asked: (number | undefined)[] = [];
  const state = new KnownState(async (from, _count, since) => {
    asked.push(since);
    return { records: [], to: keyAfter(from), finishedCuts: 0, applied: indexes.shift()! };
  });
  for (const number of [1, 2, 3, 4]) await state.ask(chunkKey(shard.volume, chunkId(number)));
  await state.emptied().ask(chunkKey(shard.volume, chunkId(1)));
  expect(asked).toEqual([undefined, 7, 9, 9, undefined]);
});

it('forgets the lengths of chunks too when they are very many', () => {
  const lengths = new Map(Array.from({ length: 131_073 }, (_, at) => [chunkId(at), 1]));
  expect(new KnownState(ask, lengths).emptied().chunkLengths.size).toBe(0);
});

it('leaves a write to the shard when its chunk is below the GC watermark', async () => {
  const { ino } = shard.create('file');
  shard.internal({ op: 'raise-gc-watermark', before: 1 });
  expect(await hold().execute(writeOfChunk(ino), { done: () => {} })).toBeUndefined();
});

describe('a database whose records do not fit in memory', () => {
  const region = (number: number) => regionKey(shard.volume, 2, number);
  const chunk = (number: number) => chunkKey(shard.volume, chunkId(number));
  /** Each answer is one record of a MiB. */
  function largeRecords() {
    const value = encode({ v: 1, padding: new Uint8Array(MiB) });
    const counts: number[] = [];
    const state = new KnownState(async (from, count) => {
      counts.push(count);
      return { records: [[from, value]], to: keyAfter(from), finishedCuts: 0 };
    });
    const fill = async (filled: KnownState, keyOf: typeof region, records: number) => {
      for (let at = 1; at <= records; at++) await filled.ask(keyOf(at * 128));
      return counts.splice(0).filter((count) => count > 1).length;
    };
    return { state, counts, fill };
  }

  it.each([
    ['regions', region],
    ['chunks', chunk],
  ])('gets %s one by one, once they have filled it', async (_, keyOf) => {
    const { state, fill } = largeRecords();
    const pages: number[] = [];
    let next = state;
    for (const records of [40, 60, 20, 60]) {
      pages.push(await fill(next, keyOf, records));
      next = next.emptied();
    }
    expect(pages).toEqual([40, 60, 16, 16]);
  });

  it('still gets pages when it is read from front to back', async () => {
    const { state, counts, fill } = largeRecords();
    await fill(state, region, 60);
    const next = state.emptied();
    await fill(next, region, 20);
    for (const number of [5, 6]) await next.ask(region(number));
    expect(counts).toEqual([1, 64]);
  });

  it('gets one record without a scan, and learns nothing about the next', async () => {
    const { ino } = shard.create('file');
    shard.write(ino, chunkExtent(0, 2 * MiB, 1));
    hold();
    using scan = vi.spyOn(shard.state, 'scan');
    const key = regionKey(shard.volume, ino, 0);
    expect(await ask(key, 1)).toMatchObject({
      records: [[key, shard.state.get(key)]],
      to: keyAfter(key),
    });
    expect(scan).not.toHaveBeenCalled();
  });
});

it.each([
  ['small writes', false, 1, false],
  ['small writes after a snapshot', true, 1, true],
  ['large writes', false, 512, true],
])(
  'knows whether %s into many pieces take the shard long',
  async (_, hasSnapshot, length, isCostly) => {
    const { ino } = shard.create('database');
    const starts = Array.from({ length: 40 }, (_, region) => region * MiB);
    for (const start of starts)
      shard.write(
        ino,
        ...Array.from({ length: 256 }, (_, at) => chunkExtent(start + 2 * at, 1, 1)),
      );
    if (hasSnapshot) shard.do({ op: 'create-snapshot', name: 's' });
    const held = hold();
    const step = writeOfChunk(
      ino,
      starts.map((start) => chunkExtent(start, length, 2)),
    );
    await held.execute(step, { done: () => {} });
    expect(held.isCostly).toBe(isCostly);
    held.caughtUp();
    await held.execute(step, { done: () => {} });
    expect(held.isCostly).toBe(false);
  },
);
