import { SegmentCache } from '@holdfast/chunks';
import {
  type ChunkId,
  type Extent,
  HoldfastError,
  type InodeNumber,
  type NodeReference,
  type Operation,
  type RequestContext,
  type ShardId,
  type VolumeNumber,
  type VolumeRecord,
} from '@holdfast/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { WINDOW_BYTES } from '../cache/extent-cache.ts';
import { isStep } from '../write-back/steps.ts';
import { FileData, type FileDataOptions } from './file-data.ts';

const NODE: NodeReference = { volume: 1 as VolumeNumber, ino: 2 as InodeNumber };
const OLD = '0'.repeat(32) as ChunkId;
const NEW = '1'.repeat(32) as ChunkId;
const VOLUME = { shard: 1 as ShardId, number: 1 as VolumeNumber } as VolumeRecord;
const CONTEXT = {} as RequestContext;

/** A file of five bytes in a chunk, under a read delegation. */
function fileIn(first: ChunkId, options: Partial<FileDataOptions> = {}) {
  const world = {
    chunk: first,
    looks: 0,
    isReplicaDown: false,
    chunks: new Map([[first, 'bytes']]),
  };
  const notUsed = (): never => {
    throw new RangeError('not used');
  };
  const view = () => {
    world.looks += 1;
    const source = { kind: 'chunk', chunk: world.chunk, chunkOffset: 0, chunkLength: 5 } as const;
    const extents: Extent[] = [{ offset: 0, length: 5, source }];
    return Promise.resolve({ attributes: { size: 5 }, extents, contentVersion: 1 } as never);
  };
  const data = new FileData({
    session: { view },
    sink: { write: notUsed, fenced: notUsed },
    source: {
      read: (chunk, _chunkLength, offset, length) => {
        const text = world.chunks.get(chunk);
        if (text === undefined && world.isReplicaDown) return new Promise(() => {});
        if (text === undefined) return Promise.reject(new HoldfastError('CHUNK_MISSING'));
        return Promise.resolve([Buffer.from(text).subarray(offset, offset + length)]);
      },
      ahead: notUsed,
    },
    isCached: () => true,
    ...options,
  });
  const read = async (node = NODE): Promise<string> =>
    Buffer.concat(await data.read(VOLUME, node, 0, 10, CONTEXT)).toString();
  return { world, read, data };
}

describe('small files under a write delegation', () => {
  it('have their chunks brought ahead, but not when the same ones are read again', async () => {
    const ahead = vi.fn<() => void>();
    const { read, data } = fileIn(OLD, {
      source: { read: async () => [Buffer.from('bytes')], ahead },
      isDelegated: () => true,
      cachedAttributes: ({ ino }) => ({ ino, kind: 'file', size: 5 }) as never,
    });
    for (let turn = 0; turn < 2; turn++) {
      for (const ino of [2, 3]) await read({ ...NODE, ino: ino as InodeNumber });
      expect(ahead).toHaveBeenCalledTimes(2);
      data.forget(NODE.volume);
    }
  });
});

describe('a large file that is read from front to back', () => {
  it('has its extents here before its chunks are due, with no more queries', async () => {
    const size = 16 * WINDOW_BYTES;
    const source = { kind: 'chunk', chunk: OLD, chunkOffset: 0, chunkLength: size } as const;
    const answer = { attributes: { size }, extents: [{ offset: 0, length: size, source }] };
    const view = vi.fn<() => Promise<never>>(
      () => new Promise((tell) => setImmediate(tell, answer as never)),
    );
    const ahead = vi.fn<() => void>();
    const { data } = fileIn(OLD, {
      session: { view },
      source: { read: async (_id, _all, _offset, length) => [Buffer.alloc(length)], ahead },
    });
    let late = 0;
    for (let at = 0; at < size; at += 2 ** 20) {
      await data.read(VOLUME, NODE, at, 2 ** 20, CONTEXT);
      ahead.mockClear();
      await new Promise(setImmediate);
      if (at >= size / 4) late += ahead.mock.calls.length;
    }
    expect(late).toBe(0);
    expect(view.mock.calls.length).toBeLessThanOrEqual(18);
  });
});

describe('reading while other hosts change the volume', () => {
  /** What a shard answers about a file that is one chunk. */
  function fileOf(chunk: typeof OLD, size: number): never {
    const source = { kind: 'chunk', chunk, chunkOffset: 0, chunkLength: size } as const;
    return { attributes: { size }, extents: [{ offset: 0, length: size, source }] } as never;
  }

  it('brings ahead what follows, and still asks the shard for each read', async () => {
    let [chunk, size] = [OLD, 2 ** 20];
    const brought = Promise.withResolvers<readonly unknown[]>();
    const view = async () => fileOf(chunk, size);
    const data = new FileData({
      session: { view },
      sink: { write: () => Promise.reject(new RangeError('not used')), fenced: () => {} },
      source: {
        read: async (id, _chunkLength, _offset, length) => [Buffer.from(id.slice(0, length))],
        ahead: (id, _chunkLength, offset) => brought.resolve([id, offset]),
      },
      isCached: () => false,
    });
    const read = async (offset: number): Promise<string> =>
      Buffer.concat(await data.read(VOLUME, NODE, offset, 4, CONTEXT)).toString();
    for (const offset of [0, 4, 8]) await read(offset);
    expect(await brought.promise).toEqual([OLD, 12]);
    [chunk, size] = [NEW, 14];
    expect(await read(12)).toBe('11');
  });

  it('keeps nothing of a window that a read reaches after a recall', async () => {
    let [chunk, isCached] = [OLD, true];
    const size = 2 * WINDOW_BYTES;
    const view = async () => fileOf(chunk, size);
    const data = new FileData({
      session: { view },
      sink: { write: () => Promise.reject(new RangeError('not used')), fenced: () => {} },
      source: {
        read: async (id, _chunkLength, offset, length) => {
          if (offset < WINDOW_BYTES) {
            isCached = false;
            data.forget(NODE.volume);
          }
          return [Buffer.from(id.slice(0, length))];
        },
        ahead: () => {},
      },
      isCached: () => isCached,
    });
    const read = async (offset: number): Promise<string> =>
      Buffer.concat(await data.read(VOLUME, NODE, offset, 2, CONTEXT)).toString();
    expect(await read(WINDOW_BYTES - 1)).toBe('00');
    [chunk, isCached] = [NEW, true];
    expect(await read(WINDOW_BYTES)).toBe('11');
  });
});

describe('writing', () => {
  /** A file system whose shard refuses chunks by their ids; gives what was committed and told. */
  async function write(length: number, refusals: readonly HoldfastError[], isWriteBack = false) {
    const left = [...refusals];
    const chunks: [ChunkId, string][] = [];
    const told: number[] = [];
    const commits: Operation[] = [];
    const data = new FileData({
      session: { view: () => Promise.reject(new RangeError('not used')) },
      sink: {
        write: (bytes) => {
          const chunk = String(chunks.length).repeat(32) as ChunkId;
          chunks.push([chunk, Buffer.from(bytes).toString()]);
          return Promise.resolve({ chunk, chunkLength: bytes.length });
        },
        fenced: (before) => told.push(before),
      },
      source: { read: () => Promise.reject(new RangeError('not used')), ahead: () => {} },
      isCached: () => false,
      usesWriteBack: () => isWriteBack,
    });
    const commit = (operation: Operation) => {
      const refusal = left.shift();
      if (refusal !== undefined) return Promise.reject(refusal);
      commits.push(operation);
      return Promise.resolve({});
    };
    const how = { append: false, killPrivileges: false, commit };
    const volume = { ...VOLUME, policy: { replicas: 3, minReplicas: 2 } } as VolumeRecord;
    const pieces = [{ offset: 7, bytes: Buffer.alloc(length, 'x') }];
    await data.write(volume, NODE, pieces, how, CONTEXT);
    for (const { bytes } of pieces) bytes.fill('used again');
    return { chunks, told, commits };
  }
  const freed = (gcWatermark?: number) =>
    new HoldfastError('CHUNK_FREED', undefined, {
      detail: gcWatermark === undefined ? {} : { gcWatermark },
    });

  it('keeps a small write as it was when the caller uses its buffer again: it may be sent later', async () => {
    const { commits } = await write(3, []);
    expect(commits).toMatchObject([{ extents: [{ source: { bytes: Buffer.from('xxx') } }] }]);
  });

  it('gives no chunk of its own to a write of up to 256 KiB that is sent later', async () => {
    const { chunks, commits } = await write(40_000, [], true);
    expect(chunks).toEqual([]);
    const part = (offset: number, length: number) => {
      return { offset, length, source: { kind: 'inline', bytes: Buffer.alloc(length, 'x') } };
    };
    expect(commits).toMatchObject([{ extents: [part(7, 32_768), part(32_775, 7_232)] }]);
    expect((await write(256 * 1024, [], true)).commits.map(isStep)).toEqual([true]);
    expect((await write(256 * 1024 + 1, [], true)).chunks).toHaveLength(1);
  });

  it('puts the bytes into other chunks while theirs may not be named any more, and says why', async () => {
    const { chunks, told, commits } = await write(40_000, [freed(12), freed(), freed(13)]);
    expect(new Set(chunks.map(([, bytes]) => bytes))).toEqual(new Set(['x'.repeat(40_000)]));
    expect(chunks).toHaveLength(4);
    expect(told).toEqual([12, 0, 13]);
    const chunk = chunks[3]?.[0];
    const source = { kind: 'chunk', chunk, chunkOffset: 0, chunkLength: 40_000 };
    expect(commits).toMatchObject([{ extents: [{ offset: 7, length: 40_000, source }] }]);
  });

  it('ends with any other refusal, and does not go on for ever', async () => {
    await expect(write(40_000, [new HoldfastError('ENOSPC')])).rejects.toMatchObject({
      code: 'ENOSPC',
    });
    const always = Array.from({ length: 100 }, () => freed());
    await expect(write(40_000, always)).rejects.toMatchObject({ code: 'CHUNK_FREED' });
    const late = Array.from({ length: 100 }, (_, second) => freed(second + 1));
    expect((await write(40_000, late)).commits).toHaveLength(1);
  });
});

describe('reading where the bytes were last time', () => {
  it('queries again when they have moved and the old chunk is gone', async () => {
    const { world, read } = fileIn(OLD);
    expect(await read()).toBe('bytes');
    expect(await read()).toBe('bytes');
    expect(world.looks).toBe(1);
    world.chunk = NEW;
    world.chunks = new Map([[NEW, 'bytes']]);
    expect(await read()).toBe('bytes');
    expect(world.looks).toBe(2);
  });

  it.each([true, false])(
    'has the holder of a directory forget its records (cached: %s)',
    async (isCached) => {
      const refresh = async (): Promise<void> => {
        world.chunk = NEW;
      };
      const { world, read } = fileIn(OLD, { isCached: () => isCached, refresh });
      world.chunks = new Map([[NEW, 'bytes']]);
      expect(await read()).toBe('bytes');
    },
  );

  it('does not wait for a replica of the old chunk that is down', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const { world, read } = fileIn(OLD);
    await read();
    Object.assign(world, { chunk: NEW, chunks: new Map([[NEW, 'bytes']]), isReplicaDown: true });
    const reading = read();
    await vi.runAllTimersAsync();
    expect(await reading).toBe('bytes');
    expect(world.looks).toBe(2);
  });

  it('does not try the old chunks of other files once one has moved', async () => {
    const refresh = vi.fn<() => Promise<void>>(async () => {});
    const { world, read } = fileIn(OLD, { refresh });
    const files = [NODE, { ...NODE, ino: 900 } as typeof NODE];
    for (const file of files) await read(file);
    Object.assign(world, { chunk: NEW, chunks: new Map([[NEW, 'bytes']]) });
    for (const file of files) expect(await read(file)).toBe('bytes');
    expect(refresh).toHaveBeenCalledTimes(1);
  });

  it('reports them lost when the newest query says the same', async () => {
    const { world, read } = fileIn(OLD);
    await read();
    world.chunks.clear();
    await expect(read()).rejects.toMatchObject({ code: 'CHUNK_MISSING' });
    expect(world.looks).toBe(2);
  });
});

it('asks for few whole windows of a database that is too large for the cache, but for those that are read often', async () => {
  const source = { kind: 'zero', allocated: true } as const;
  let [windows, questions] = [0, 0];
  const view = async (_: unknown, { offset, length }: { offset: number; length: number }) => {
    questions += 1;
    if (length === WINDOW_BYTES) windows += 1;
    const extents = Array.from({ length: length / 4096 }, (_, page) => ({
      offset: offset + page * 4096,
      length: 4096,
      source,
    }));
    return { attributes: { size: 2 ** 40 }, extents };
  };
  const { data } = fileIn(OLD, { session: { view: view as never } });
  const read = (window: number) => data.read(VOLUME, NODE, window * WINDOW_BYTES, 4096, CONTEXT);
  for (let window = 1; window <= 500; window++) await read(window);
  expect(windows).toBe(500);
  for (let window = 501; window <= 1_000; window++) await read(window);
  expect(windows).toBeLessThan(540);
  for (let times = 0; times < 200; times++) await read(2_000);
  expect(questions).toBeLessThan(1_070);
});

it.each([900_000, 2_000_000])(
  'brings little ahead of files of %i bytes while only their headers are read',
  async (size) => {
    const source = { kind: 'chunk', chunk: OLD, chunkOffset: 0, chunkLength: size } as const;
    const view = async () =>
      ({ attributes: { size }, extents: [{ offset: 0, length: size, source }] }) as never;
    let furthest = 0;
    const { data } = fileIn(OLD, {
      session: { view },
      source: {
        read: async (_chunk, _chunkLength, _offset, length) => [Buffer.alloc(length)],
        ahead: (_chunk, _chunkLength, offset, length) => {
          furthest = Math.max(furthest, offset + length);
        },
      },
      cachedAttributes: ({ ino }) => ({ ino, kind: 'file', size }) as never,
    });
    let last = 1;
    const furthestFor = async (files: number, length: number): Promise<number> => {
      furthest = 0;
      for (let file = 0; file < files; file++)
        await data.read(VOLUME, { ...NODE, ino: ++last as InodeNumber }, 0, length, CONTEXT);
      return furthest;
    };
    await furthestFor(8, 4096);
    expect(await furthestFor(20, 4096)).toBe(132 * 1024);
    await furthestFor(1, size + 1);
    expect(await furthestFor(1, 4096)).toBeGreaterThan(512 * 1024);
  },
);

it('prefetches the next large files, but not when they are reread under a write delegation', async () => {
  const attributes = { kind: 'file', size: WINDOW_BYTES };
  const windowsOf = new Set<number>();
  const view = async (_: unknown, { ino, length }: { ino: number; length: number }) => {
    if (length === WINDOW_BYTES) windowsOf.add(ino);
    return { attributes, extents: [{ offset: 0, length, source: { kind: 'zero' } }] };
  };
  const { read, data } = fileIn(OLD, {
    session: { view: view as never },
    isDelegated: () => true,
    cachedAttributes: ({ ino }) => ({ ino, ...attributes }) as never,
  });
  const round = async (): Promise<number> => {
    data.forget(NODE.volume);
    windowsOf.clear();
    for (let ino = 100; ino < 150; ino++) await read({ ...NODE, ino: ino as InodeNumber });
    return windowsOf.size;
  };
  expect(await round()).toBeGreaterThan(50);
  expect(await round()).toBe(0);
});

it.each([16, 32, 100])('fetches little twice of %i files that are read in turn', async (files) => {
  const [size, cacheBytes, piece] = [24 * 2 ** 20, 128 * 2 ** 20, 128 * 1024];
  const view = async (_: unknown, asked: { ino: number; offset: number; length: number }) => {
    const { ino, offset, length } = asked;
    const source = { kind: 'chunk', chunk: `${ino}`, chunkOffset: offset, chunkLength: size };
    return { attributes: { size }, extents: [{ offset, length, source }] };
  };
  const zeros = new Uint8Array(2 ** 20);
  let fetched = 0;
  const read = async (_chunk: ChunkId, _offset: number, length: number) => {
    fetched += length;
    return zeros.subarray(0, length);
  };
  const source = new SegmentCache({ read }, cacheBytes);
  const { data } = fileIn(OLD, { session: { view: view as never }, source, cacheBytes });
  for (let at = 0; at < size; at += piece) {
    for (let ino = 1; ino <= files; ino++)
      await data.read(VOLUME, { ...NODE, ino: ino as InodeNumber }, at, piece, CONTEXT);
  }
  expect(fetched / (files * size)).toBeLessThan(1.05);
});

it('fetches no window for a few neighbouring pages of a delegated file, but one for a scan', async () => {
  const source = { kind: 'zero', allocated: true } as const;
  let windows = 0;
  const view = async (_: unknown, { offset, length }: { offset: number; length: number }) => {
    if (length === WINDOW_BYTES) windows += 1;
    return { attributes: { size: WINDOW_BYTES }, extents: [{ offset, length, source }] };
  };
  const { data } = fileIn(OLD, { session: { view: view as never }, isDelegated: () => true });
  const read = (page: number) => data.read(VOLUME, NODE, page * 8192, 8192, CONTEXT);
  for (let page = 1; page <= 8; page++) await read(page);
  expect(windows).toBe(0);
  for (let page = 9; page <= 64; page++) await read(page);
  expect(windows).toBe(1);
});

it.each([
  ['are not stored for a hold while they do not fit', { quotaBytes: 2 ** 21, allocated: false }, 0],
  [
    'are stored for a hold when there is room again',
    { quotaBytes: 3 * 2 ** 20, allocated: false },
    1,
  ],
  ['are stored for a hold when the quota is gone', { quotaBytes: 0, allocated: false }, 1],
  ['are stored for a hold when they fill no hole', { quotaBytes: 100, allocated: true }, 1],
])(
  'after a quota has refused some, mapped pages %s',
  async (_, { quotaBytes, allocated }, stored) => {
    const extents = [{ offset: 0, length: 2 ** 20, source: { kind: 'zero', allocated } }];
    const view = async () => ({ extents, quotaBytes, usedBytes: 2 ** 21 }) as never;
    const write = vi.fn<FileDataOptions['sink']['write']>(async ({ length }) => ({
      chunk: NEW,
      chunkLength: length,
    }));
    const { data } = fileIn(OLD, { session: { view }, sink: { write, fenced: () => {} } });
    const writeBack = (delegationEpoch?: number) => {
      const commit = () =>
        Promise.reject(new HoldfastError(delegationEpoch === undefined ? 'EDQUOT' : 'EAGAIN'));
      const how = { append: false, killPrivileges: false, keepSize: true, delegationEpoch, commit };
      return data.write(VOLUME, NODE, [{ offset: 0, bytes: Buffer.alloc(2 ** 20) }], how, CONTEXT);
    };
    await expect(writeBack()).rejects.toMatchObject({ code: 'EDQUOT' });
    await expect(writeBack(1)).rejects.toMatchObject({ code: 'EAGAIN' });
    expect(write).toHaveBeenCalledTimes(1 + stored);
  },
);
