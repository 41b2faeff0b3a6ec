import { mkdtempSync, readdirSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type ChunkId,
  HoldfastError,
  type InodeNumber,
  type Operation,
  type VolumeRecord,
} from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { DirtyChunks, type DirtyChunksOptions } from './dirty-chunks.ts';

const POLICY = { replicas: 3, minReplicas: 2 };
const VOLUME = { policy: POLICY } as VolumeRecord;
const MiB = 2 ** 20;

describe('dirty chunks', () => {
  let directory: string;
  /** Chunks that are being stored, by id: the test decides how that ends. */
  let storing: Map<ChunkId, PromiseWithResolvers<ChunkId>>;
  let stored: Map<ChunkId, string>;
  /** The memory of chunks that were handed over, and what tells that all peers have them. */
  let handedOver: Map<ChunkId, { bytes: Uint8Array; onTaken: (() => void) | undefined }>;
  let isWriteBack: boolean;
  let hasAmpleSpace: boolean;
  let made: number;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'holdfast-dirty-'));
    storing = new Map();
    stored = new Map();
    handedOver = new Map();
    isWriteBack = true;
    hasAmpleSpace = true;
    made = 0;
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  const idOf = (number: number): ChunkId => number.toString(16).padStart(32, '0') as ChunkId;

  function open(
    policyOf: DirtyChunksOptions['policyOf'] = () => POLICY,
    notes: DirtyChunksOptions['notes'] = new Map(),
  ): DirtyChunks {
    return new DirtyChunks({
      directory,
      isWriteBack: () => isWriteBack,
      policyOf,
      notes,
      nowMs: () => 0,
      source: {
        read: async (chunk, ...[, offset, length]) => {
          const text = stored.get(chunk);
          if (text === undefined) throw new HoldfastError('CHUNK_MISSING');
          return [Buffer.from(text).subarray(offset, offset + length)];
        },
        ahead: () => {},
      },
      writer: {
        newChunk: () => idOf(++made),
        hasAmpleSpace: () => hasAmpleSpace,
        isShort: false,
        fenced: () => {},
        write: async (bytes) => {
          const chunk = idOf(1_000 + ++made);
          stored.set(chunk, Buffer.from(bytes).toString());
          return { chunk, chunkLength: bytes.length };
        },
        store: async (bytes, _policy, options) => {
          const chunk = options?.chunk ?? idOf(0);
          const end = Promise.withResolvers<ChunkId>();
          storing.set(chunk, end);
          handedOver.set(chunk, { bytes, onTaken: options?.onTaken });
          const id = await end.promise;
          stored.set(id, bytes.length > 100 ? 'long' : Buffer.from(bytes).toString());
          return id;
        },
      },
    });
  }

  const naming = (...chunks: ChunkId[]): Operation => ({
    op: 'write-extents',
    ino: 2 as InodeNumber,
    extents: chunks.map((chunk, index) => {
      const source = { kind: 'chunk', chunk, chunkOffset: 0, chunkLength: 5 } as const;
      return { offset: 5 * index, length: 5, source };
    }),
    append: false,
    killPrivileges: false,
  });

  const textOf = async (dirty: DirtyChunks, chunk: ChunkId): Promise<string> =>
    Buffer.concat(await dirty.read(chunk, 5, 1, 3)).toString();

  const isPending = async (promise: Promise<unknown>): Promise<boolean> => {
    const pending = Symbol('pending');
    await new Promise((resolve) => setImmediate(resolve));
    return (await Promise.race([promise, Promise.resolve(pending)])) === pending;
  };

  it('are checked by the next process, which stores none that has changed', async () => {
    const killed = open();
    const { chunk } = await killed.write(Buffer.from('hello'), VOLUME);
    const notes = new Map(killed.notesOf(naming(chunk)).map((note) => [chunk, note]));
    expect(open(undefined, notes).damage).toBeUndefined();
    const path = join(directory, String(readdirSync(directory)[0]));
    writeFileSync(path, 'hellO');
    expect(open(undefined, notes)).toMatchObject({ damage: path, dirtyBytes: 0 });
    rmSync(path);
    writeFileSync(path.replace(/5$/, '7'), 'hello');
    expect(open(undefined, notes).damage).toMatch(/7$/);
  });

  it('can be read at once, and no shard hears of them before they are stored', async () => {
    const dirty = open();
    const buffer = Buffer.from('bytes');
    const { chunk, chunkLength } = await dirty.write(buffer, VOLUME);
    buffer.fill(0);
    expect(chunkLength).toBe(5);
    expect(await textOf(dirty, chunk)).toBe('yte');
    const batch = { op: 'batch', steps: [{ timeNs: 1n, operation: naming(chunk) }], nextInode: 3 };
    const durable = dirty.durable(batch as Operation);
    expect(await isPending(durable)).toBe(true);
    storing.get(chunk)?.resolve(chunk);
    expect(await durable).toBe(batch);
    expect(stored.get(chunk)).toBe('bytes');
    expect(await textOf(dirty, chunk)).toBe('yte');
    expect(readdirSync(directory)).toEqual([]);
  });

  it('get the copies that their volume wants now, whatever its record says', async () => {
    const dirty = open(async () => ({ replicas: 5, minReplicas: 4 }));
    const buffer = Buffer.from('bytes');
    const writing = dirty.write(buffer, VOLUME);
    buffer.fill(0);
    const { chunk } = await writing;
    expect(readdirSync(directory)).toEqual([`${chunk}.5.4.5`]);
    expect(await textOf(dirty, chunk)).toBe('yte');
  });

  it('are stored by the successor of a killed process', async () => {
    const { chunk } = await open().write(Buffer.from('bytes'), VOLUME);
    const { chunk: cut } = await open().write(Buffer.from('other'), VOLUME);
    const [name = ''] = readdirSync(directory).filter((file) => file.startsWith(cut));
    truncateSync(join(directory, name), 3);
    storing.clear();
    const successor = open();
    expect([...storing.keys()]).toEqual([chunk]);
    expect(await textOf(successor, chunk)).toBe('yte');
    storing.get(chunk)?.resolve(chunk);
    await successor.durable(naming(chunk));
    expect(stored.get(chunk)).toBe('bytes');
  });

  it('take no space for good when a killed process had not logged their write', async () => {
    const { chunk } = await open().write(Buffer.from('bytes'), VOLUME);
    const successor = open();
    storing.get(chunk)?.resolve(idOf(99));
    await successor.durable(naming(chunk));
    expect(successor.dirtyBytes).toBe(0);
    expect(readdirSync(directory)).toEqual([]);
  });

  it('may end up under another id, which the shard is told', async () => {
    const dirty = open();
    const { chunk: first } = await dirty.write(Buffer.from('first'), VOLUME);
    const { chunk: second } = await dirty.write(Buffer.from('other'), VOLUME);
    storing.get(first)?.resolve(first);
    storing.get(second)?.resolve(idOf(99));
    expect(await dirty.durable(naming(first, second))).toEqual(naming(first, idOf(99)));
    expect(await textOf(dirty, second)).toBe('the');
    dirty.forget(naming(first, second));
    await expect(textOf(dirty, second)).rejects.toMatchObject({ code: 'CHUNK_MISSING' });
    expect(readdirSync(directory)).toEqual([]);
  });

  it('are tried again after an outage, when somebody asks for them', async () => {
    const dirty = open();
    const { chunk } = await dirty.write(Buffer.from('bytes'), VOLUME);
    const durable = dirty.durable(naming(chunk));
    storing.get(chunk)?.reject(new HoldfastError('NO_REPLICA'));
    await expect(durable).rejects.toMatchObject({ code: 'NO_REPLICA' });
    const again = dirty.durable(naming(chunk));
    storing.get(chunk)?.resolve(chunk);
    await again;
    expect(stored.get(chunk)).toBe('bytes');
  });

  it('are few until the peers have shown their speed, also when they go elsewhere', async () => {
    const dirty = open((volume) => (volume === 2 ? { ...POLICY, minReplicas: 1 } : POLICY));
    const { chunk } = await dirty.write(Buffer.alloc(2 * MiB), VOLUME);
    const waiting = dirty.write(Buffer.from('bytes'), VOLUME);
    expect(await isPending(waiting)).toBe(true);
    const needsFewer = { number: 2 } as VolumeRecord;
    expect(await isPending(dirty.write(Buffer.from('bytes'), needsFewer))).toBe(false);
    storing.get(chunk)?.resolve(idOf(99));
    expect(await isPending(waiting)).toBe(false);
  });

  it('do not fail a writer that needs fewer peers than the chunk that has failed', async () => {
    const dirty = open((volume) => (volume === 2 ? { ...POLICY, minReplicas: 1 } : POLICY));
    const needsFewer = { number: 2 } as VolumeRecord;
    const failing = await dirty.write(Buffer.from('bytes'), VOLUME);
    const { chunk } = await dirty.write(Buffer.alloc(2 * MiB), needsFewer);
    const waiting = dirty.write(Buffer.from('bytes'), needsFewer);
    storing.get(failing.chunk)?.reject(new HoldfastError('NO_REPLICA'));
    expect(await isPending(waiting)).toBe(true);
    storing.get(chunk)?.resolve(chunk);
    expect(await waiting).toMatchObject({ chunkLength: 5 });
  });

  it('are so many bytes at most: writers wait, can be interrupted, and hear of an outage', async () => {
    const dirty = open();
    const write = (signal?: AbortSignal) => dirty.write(Buffer.alloc(4 * MiB), VOLUME, signal);
    const chunks = await Promise.all(Array.from({ length: 8 }, () => write()));
    const interruption = new AbortController();
    const [interrupted, waiting] = [write(interruption.signal), write()];
    expect(await isPending(waiting)).toBe(true);
    interruption.abort();
    await expect(interrupted).rejects.toMatchObject({ code: 'EINTR' });
    const [{ chunk } = { chunk: idOf(0) }] = chunks;
    storing.get(chunk)?.reject(new HoldfastError('NO_REPLICA'));
    await expect(waiting).rejects.toMatchObject({ code: 'NO_REPLICA' });
    const [ninth, tenth] = [write(), write()];
    expect(await isPending(ninth)).toBe(true);
    storing.get(chunks[1]?.chunk ?? chunk)?.resolve(chunks[1]?.chunk ?? chunk);
    await ninth;
    expect(await isPending(tenth)).toBe(true);
  });

  it('keep their memory until all peers have them and nobody asks for them', async () => {
    const dirty = open();
    const write = async (text: string): Promise<ChunkId> => {
      const { chunk } = await dirty.write(Buffer.alloc(MiB, text), VOLUME);
      return chunk;
    };
    const memoryOf = (chunk: ChunkId) => handedOver.get(chunk)?.bytes.buffer;
    const [slow, quick] = [await write('a'), await write('b')];
    const seen = await dirty.read(quick, MiB, 0, 3);
    // Durable on enough peers, and on its way to another one.
    storing.get(slow)?.resolve(slow);
    await dirty.durable(naming(slow));
    handedOver.get(quick)?.onTaken?.();
    const third = await write('c');
    expect(Buffer.from(handedOver.get(slow)?.bytes.subarray(0, 3) ?? []).toString()).toBe('aaa');
    expect([memoryOf(slow), memoryOf(quick)]).not.toContain(memoryOf(third));
    expect(await textOf(dirty, quick)).toBe('bbb');
    handedOver.get(slow)?.onTaken?.();
    storing.get(quick)?.resolve(quick);
    await dirty.durable(naming(quick));
    const [fourth, fifth] = [await write('d'), await write('e')];
    expect(new Set([memoryOf(fourth), memoryOf(fifth)])).toEqual(
      new Set([memoryOf(slow), memoryOf(quick)]),
    );
    expect(Buffer.concat(seen).toString()).toBe('bbb');
  });

  it('are not acknowledged early when space has become short while their program waited', async () => {
    const dirty = open();
    const { chunk } = await dirty.write(Buffer.alloc(32 * MiB), VOLUME);
    const waiting = dirty.write(Buffer.from('bytes'), VOLUME);
    expect(await isPending(waiting)).toBe(true);
    hasAmpleSpace = false;
    storing.get(chunk)?.resolve(chunk);
    expect(await isPending(waiting)).toBe(true);
    storing.get(idOf(2))?.reject(new HoldfastError('ENOSPC'));
    await expect(waiting).rejects.toMatchObject({ code: 'ENOSPC' });
  });

  it('do not exist where changes are not sent later, or space is short', async () => {
    const dirty = open();
    isWriteBack = false;
    const { chunk } = await dirty.write(Buffer.from('bytes'), VOLUME);
    expect(stored.get(chunk)).toBe('bytes');
    isWriteBack = true;
    hasAmpleSpace = false;
    const { chunk: second } = await dirty.write(Buffer.from('other'), VOLUME);
    expect(stored.get(second)).toBe('other');
    hasAmpleSpace = true;
    rmSync(directory, { recursive: true }); // as when nothing can be noted
    const third = dirty.write(Buffer.from('third'), VOLUME);
    expect(await isPending(third)).toBe(true);
    for (const [id, { resolve }] of storing) resolve(id);
    expect(stored.get((await third).chunk)).toBe('third');
  });
});
