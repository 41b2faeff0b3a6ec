import {
  type Attributes,
  type BatchStep,
  type ChunkId,
  encode,
  HoldfastError,
  type InodeNumber,
  LIMITS,
  type Operation,
} from '@holdfast/protocol';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NextBatch, type NextBatchOptions } from '../batches/next-batch.ts';
import { INTENDED_BYTES_MAX } from '../batches/sending-limits.ts';
import type { LoggedStep } from '../journal/log-records.ts';
import { BatchSize, packed } from './small-writes.ts';

const PAGE = 8192;

function step(operation: Operation, offset?: number): LoggedStep {
  const answer = offset === undefined ? {} : { offset };
  return {
    timeNs: 1n,
    operation,
    answer,
    request: 0,
    nextInode: 9,
    bytes: 100 + bytesIn(operation),
  };
}

function bytesIn(operation: Operation): number {
  return operation.op === 'write-extents' ? (operation.extents[0]?.length ?? 0) : 0;
}

/** A page filled with a number. */
function write(ino: number, offset: number, fill: number, append = false): LoggedStep {
  const bytes = Buffer.alloc(PAGE, fill);
  const extents = [
    { offset: append ? 0 : offset, length: PAGE, source: { kind: 'inline', bytes } },
  ] as const;
  const operation = {
    op: 'write-extents',
    ino: ino as InodeNumber,
    extents,
    append,
    killPrivileges: false,
  } as const;
  return step(operation, append ? offset : undefined);
}

const ZEROS = Buffer.alloc(LIMITS.inlineBytesMax);

function zeros(ino: number, offset: number, length: number): LoggedStep {
  const extents = [
    { offset, length, source: { kind: 'inline', bytes: ZEROS.subarray(0, length) } },
  ];
  return step({ ...write(ino, 0, 0).operation, extents } as Operation);
}

/** A new file of one page. */
function newFile(ino: number): LoggedStep[] {
  const answer = { created: true, attributes: { ino } as Attributes };
  return [{ ...step({ op: 'create' } as Operation), answer }, write(ino, 0, ino)];
}

/** What each page is filled with that the batch writes, in order. `room`: chunks that the stores take. */
async function sent(
  steps: readonly LoggedStep[],
  room = 99,
): Promise<{ fills: unknown[]; chunks: Buffer[] }> {
  const chunks: Buffer[] = [];
  const store = async (bytes: Uint8Array): Promise<ChunkId> => {
    if (chunks.length === room) throw new HoldfastError('ENOSPC');
    return String(chunks.push(Buffer.from(bytes)) - 1) as ChunkId;
  };
  const fillsOf = ({ operation }: BatchStep): unknown[] => {
    if (operation.op !== 'write-extents') return [];
    return operation.extents.flatMap(({ source, length }): unknown[] => {
      if (source.kind !== 'chunk') return ['inline'];
      const chunk = chunks[Number(source.chunk)];
      expect(source.chunkLength).toBe(chunk?.length);
      return Array.from(
        { length: length / PAGE },
        (_, i) => chunk?.[source.chunkOffset + i * PAGE],
      );
    });
  };
  return { fills: (await packed(steps, store)).flatMap(fillsOf), chunks };
}

describe('small writes of a batch', () => {
  it('travel in one chunk when they fill a file, and in the log when they are few', async () => {
    const many = Array.from({ length: 8 }, (_, i) => write(2, i * PAGE, i));
    const few = Array.from({ length: 7 }, (_, i) => write(3, i * PAGE, 90));
    const { fills, chunks } = await sent([...many, ...few]);
    expect(fills).toEqual([0, 1, 2, 3, 4, 5, 6, 7, ...few.map(() => 'inline')]);
    expect(chunks).toHaveLength(1);
  });

  it('travel once when the same part is written again, appended or not', async () => {
    const log = Array.from({ length: 8 }, (_, i) => write(2, i * PAGE, i, true));
    const { fills, chunks } = await sent([...log, write(2, 3 * PAGE, 33)]);
    expect(fills).toEqual([0, 1, 2, 4, 5, 6, 7, 33]);
    expect(chunks[0]?.length).toBe(8 * PAGE);
  });

  it('of a large file share no chunk with those of smaller ones', async () => {
    const file = (ino: number, pages: number): LoggedStep[] =>
      Array.from({ length: pages }, (_, i) => write(ino, i * PAGE, ino));
    const { chunks } = await sent([...file(2, 8), ...file(3, 32), ...file(4, 8)]);
    expect(chunks.map(({ length }) => length / PAGE)).toEqual([32, 16]);
  });

  it('of one page that is written all the time make no chunk', async () => {
    const { chunks } = await sent(Array.from({ length: 50 }, (_, i) => write(2, 0, i)));
    expect(chunks).toEqual([]);
  });

  it('of many new files share chunks, 128 files each, and stay in the log when the stores are full', async () => {
    const inos = Array.from({ length: 130 }, (_, i) => i + 2);
    const { fills, chunks } = await sent(inos.flatMap(newFile));
    expect(fills).toEqual(inos);
    expect(chunks.map(({ length }) => length / PAGE)).toEqual([128, 2]);
    expect((await sent(inos.flatMap(newFile), 1)).fills).toEqual([
      ...inos.slice(0, 128),
      'inline',
      'inline',
    ]);
    expect((await sent(newFile(2))).chunks).toEqual([]);
  });

  it('fit into an entry of the log when the stores are full, as many as intent logs may have', async () => {
    const length = Math.floor(INTENDED_BYTES_MAX / write(2, 0, 1).bytes);
    const steps = Array.from({ length }, (_, i) => write(2, 2 * i * PAGE, 1));
    const refuse = () => Promise.reject(new HoldfastError('ENOSPC'));
    const batch = await packed(steps, refuse);
    expect(encode(batch).length).toBeGreaterThan(length * PAGE);
    expect(encode(batch).length).toBeLessThan(LIMITS.batchBytesMax);
  });

  it('of many old files share chunks when they are much together', async () => {
    const pages = Array.from({ length: 32 }, (_, i) => write(i + 2, PAGE, i));
    expect((await sent(pages)).fills).toEqual([...pages.keys()]);
    expect((await sent(pages.slice(1))).chunks).toEqual([]);
  });

  it('of 16 tiny files make a chunk when these are new, and not when they are rewritten', async () => {
    const inos = Array.from({ length: 16 }, (_, i) => (i + 2) as InodeNumber);
    const made = inos.flatMap((ino) => newFile(ino).with(1, zeros(ino, 0, 10)));
    const again = inos.flatMap((ino) => [
      step({ op: 'set-attributes', ino, size: 0 }),
      zeros(ino, 0, 10),
    ]);
    expect((await sent(made)).chunks).toHaveLength(1);
    expect((await sent(again)).chunks).toEqual([]);
  });

  it('leave no more for the log than was counted, whatever their files, lengths and places', async () => {
    const some = fc.record({
      files: fc.constantFrom(1, 7, 30, 1000),
      length: fc.constantFrom(10, 4095, 4096, 32_768),
      places: fc.constantFrom(1, 1000),
      count: fc.constantFrom(7, 60, 400),
    });
    const property = fc.property(fc.array(some), async (groups) => {
      const size = new BatchSize();
      const steps = groups.flatMap(({ files, length, places, count }, group) =>
        Array.from({ length: count }, (_, i) =>
          zeros(group * 1000 + (i % files), (i % places) * length, length),
        ),
      );
      const batch = await packed(
        steps.filter((one) => size.add(one)),
        async () => '1'.repeat(32) as ChunkId,
      );
      expect(encode(batch).length).toBeLessThan((512 + 64) * 1024);
    });
    await fc.assert(property);
  });

  it.each([1, 1000])('of %i files are taken up to half a chunk', (files) => {
    const writes = new BatchSize();
    let taken = 0;
    while (writes.add(write(2 + (taken % files), taken * PAGE, 1))) taken++;
    expect(taken * PAGE).toBeGreaterThanOrEqual(2 * 2 ** 20);
    expect(taken * PAGE).toBeLessThan(4 * 2 ** 20);
  });
});

it('lays pages into a chunk in the order of their file, and writes them in their own order', async () => {
  const pages = [7, 2, 5, 0, 3, 6, 1, 4];
  const { fills, chunks } = await sent(pages.map((page) => write(2, page * PAGE, page)));
  expect(fills).toEqual(pages);
  expect(pages.map((page) => chunks[0]?.[page * PAGE])).toEqual(pages);
});

/** A change log with these steps, of which the first are in intent logs. */
function logOf(steps: readonly LoggedStep[], intended: number): NextBatchOptions['log'] {
  return {
    next: (_, takes) => ({ request: 1, steps: steps.filter(takes) }),
    intended: () => intended,
    sending: () => 0,
  };
}

it.each([
  ['in intent logs', 100, 'inline'],
  ['not synced', 0, 'chunk'],
])('while a chunk gets one copy, sends pages that are %s (%i) as %s', async (_, intended, kind) => {
  const steps = Array.from({ length: 100 }, (_step, at) => write(5, at * PAGE, at));
  const next = new NextBatch({
    address: { shard: 1, volume: 7 } as never,
    log: logOf(steps, intended),
    contents: {
      isShort: false,
      fenced: () => {},
      store: async (_bytes, _volume, areSynced) => {
        if (areSynced === true) throw new HoldfastError('CONFLICT');
        return '1'.repeat(32) as ChunkId;
      },
    },
  });
  const batch = await next.send(next.take()!, async () => {});
  expect(batch).toHaveProperty('steps.0.operation.extents.0.source.kind', kind);
});

it('sends as much as the log takes, and no chunk, for a volume that may not be packed', async () => {
  const steps = Array.from({ length: 200 }, (_, at) => write(5, at * PAGE, at));
  const next = new NextBatch({
    address: { shard: 1, volume: 7 } as never,
    log: logOf(steps, 0),
    contents: {
      isShort: false,
      fenced: () => {},
      store: () => Promise.reject(new HoldfastError('NO_REPLICA')),
    },
    mayPack: () => false,
  });
  expect(encode(await next.send(next.take()!, async () => {})).length).toBeLessThan(
    LIMITS.entryBytesMax,
  );
});

it.each([8, 30, 60, 100])(
  'fits the largest synced batch of %i-byte writes into one command',
  async (length) => {
    const source = { kind: 'inline', bytes: Buffer.alloc(length) } as const;
    const steps: LoggedStep[] = [];
    for (let left = INTENDED_BYTES_MAX; ;) {
      const extents = Array.from({ length: 60 }, (_, at) => ({
        offset: (steps.length * 60 + at) * 128,
        length,
        source,
      }));
      const next = step({ ...write(5, 0, 0).operation, extents } as Operation);
      const bytes = encode(next).length;
      left -= bytes;
      if (left < 0) break;
      steps.push({ ...next, bytes });
    }
    const sent = await packed(steps, async () => '1'.repeat(32) as ChunkId);
    expect(encode(sent).length).toBeLessThan(LIMITS.batchBytesMax);
  },
);
