import { execFileSync } from 'node:child_process';
import { closeSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { type CopyOnDisk, LIMITS, makeChunkId, type PartitionId } from '@holdfast/protocol';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { ChunkConnection } from './cluster.ts';
import { CopyOnThisHost } from './copy-on-this-host.ts';

const BLOCK = LIMITS.checksumBlockBytes;
const CHUNK = makeChunkId(7 as PartitionId, 'abcdefabcdef', 1);
const LENGTH = 5 * BLOCK + 100;

describe('the copy of a chunk on this host', () => {
  let directory: string;
  let file: string;
  let content: Buffer;
  let nowMs: number;
  let asked: number;
  let copies: CopyOnThisHost;
  beforeEach(() => {
    directory = mkdtempSync('/var/tmp/holdfast-copy-'); // tmpfs refuses reads that must not wait
    [nowMs, asked] = [0, 0];
    content = Buffer.alloc(LENGTH);
    for (let at = 0; at + 4 <= LENGTH; at += 4) content.writeUInt32LE(at, at);
    file = put('segment-1', 512);
    copies = new CopyOnThisHost(() => nowMs);
  });
  afterEach(() => {
    if (vi.isFakeTimers()) vi.runAllTimers(); // closes the files
    vi.useRealTimers();
    rmSync(directory, { recursive: true });
  });

  function put(name: string, offset: number): string {
    const path = join(directory, name);
    writeFileSync(path, Buffer.concat([Buffer.alloc(offset), content, Buffer.alloc(512)]));
    return path;
  }

  /** This host's peer, which says where the chunk is. */
  const connection: ChunkConnection = {
    call: async <T>() => {
      asked += 1;
      const blocks: number[] = [];
      for (let at = 0; at < LENGTH; at += BLOCK)
        blocks.push(crc32(content.subarray(at, at + BLOCK)));
      const copy: CopyOnDisk = { file, offset: 512, length: LENGTH, blocks };
      return { header: { copy } as T, body: Buffer.alloc(0) };
    },
  };
  const read = (offset: number, length: number) =>
    copies.read(connection, { chunk: CHUNK, offset, length });

  it('is read from its file also by more readers than there are threads', async () => {
    nowMs += 60_000;
    const all = await Promise.all(Array.from({ length: 64 }, () => read(0, BLOCK)));
    expect(all.map((bytes) => bytes?.length)).toEqual(all.map(() => BLOCK));
  });

  it('leaves threads to others while the disk hangs, and soon queues no more reads', async () => {
    // Opening a FIFO hangs until it has a writer.
    const hung = mkdtempSync(join(tmpdir(), 'holdfast-hung-'));
    const fifos = Array.from({ length: 32 }, (_, at) => join(hung, String(at)));
    execFileSync('mkfifo', fifos);
    const reads = fifos.map((fifo, at) => {
      file = fifo;
      const chunk = makeChunkId(8 as PartitionId, 'abcdefabcdef', at);
      return copies.read(connection, { chunk, offset: 0, length: BLOCK });
    });
    onTestFinished(async () => {
      const writers = fifos.map((fifo) => openSync(fifo, 'r+'));
      await Promise.all(reads);
      for (const writer of writers) closeSync(writer);
      rmSync(hung, { recursive: true });
    });
    await new Promise(setImmediate);
    expect((await stat(directory)).isDirectory()).toBe(true);
    nowMs += 1_000;
    expect(await read(0, BLOCK)).toBeUndefined();
  });

  it('is read from its file, any part of it, and the peer is asked once', async () => {
    for (const [offset, length] of [
      [0, BLOCK],
      [BLOCK + 3, 2 * BLOCK + 5],
      [2 * BLOCK, LENGTH - 2 * BLOCK],
      [0, LENGTH],
    ] as const) {
      const bytes = await read(offset, length);
      expect(bytes && content.subarray(offset, offset + length).equals(bytes)).toBe(true);
    }
    expect(asked).toBe(1);
  });

  it('is left to the peer where it is damaged, or not that long', async () => {
    const sound = content;
    content = Buffer.from(content);
    content[3 * BLOCK] = 255;
    put('segment-1', 512);
    content = sound;
    expect(await read(0, LENGTH)).toBeUndefined();
    expect(await read(0, 3 * BLOCK)).toHaveLength(3 * BLOCK);
    expect(await read(BLOCK, LENGTH)).toBeUndefined();
  });

  it('is looked for again after it was moved, but not all the time', async () => {
    expect(await read(0, LENGTH)).toHaveLength(LENGTH);
    const moved = put('segment-2', 512);
    rmSync(file);
    copies = new CopyOnThisHost(() => nowMs);
    expect(await read(0, LENGTH)).toBeUndefined();
    file = moved;
    const before = asked;
    expect(await read(0, LENGTH)).toBeUndefined();
    expect(asked).toBe(before);
    nowMs += 10_001;
    expect(await read(0, LENGTH)).toHaveLength(LENGTH);
  });

  it('is looked for again at once when its place was known from before', async () => {
    vi.useFakeTimers();
    await read(0, LENGTH);
    vi.runAllTimers(); // closes the file
    rmSync(file);
    file = put('segment-2', 512);
    expect(await read(0, LENGTH)).toBeUndefined();
    expect(await read(0, LENGTH)).toHaveLength(LENGTH);
  });

  const readNow = (offset: number, length: number) =>
    copies.readNow({ chunk: CHUNK, offset, length }, Buffer.alloc(BLOCK));

  it('is read without waiting where its block was checked before', async () => {
    expect(readNow(BLOCK + 10, 5_000)).toBeUndefined();
    await read(BLOCK, BLOCK);
    expect(readNow(BLOCK + 10, 5_000)).toEqual(content.subarray(BLOCK + 10, BLOCK + 5_010));
    expect(readNow(10, 5_000)).toBeUndefined();
  });

  it('is not read without waiting where it has been damaged since', async () => {
    await read(0, BLOCK);
    const sound = content;
    content = Buffer.from(content).fill(255, 5_000, 5_001);
    put('segment-1', 512);
    expect(readNow(4_096, 10)).toBeUndefined();
    expect(readNow(0, 10)).toEqual(sound.subarray(0, 10));
  });

  it('keeps its file open while it is read without waiting, and no longer', async () => {
    vi.useFakeTimers();
    await read(0, BLOCK);
    for (let reads = 0; reads < 5; reads++) {
      vi.advanceTimersByTime(900);
      expect(readNow(0, 10)).toHaveLength(10);
    }
    vi.advanceTimersByTime(1_000);
    expect(readNow(0, 10)).toBeUndefined();
  });

  it('is not worth a question for few bytes', async () => {
    expect(await read(0, BLOCK - 1)).toBeUndefined();
    expect(asked).toBe(0);
  });
});
