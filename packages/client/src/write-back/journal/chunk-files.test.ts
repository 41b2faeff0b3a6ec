import { mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ChunkId } from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { ChunkFiles, type WaitingChunk } from './chunk-files.ts';

function chunkOf(digit: string, bytes: number): WaitingChunk {
  const policy = { replicas: 3, minReplicas: 2 };
  return { chunk: digit.repeat(32) as ChunkId, bytes: Buffer.alloc(bytes, digit), policy };
}

it('gives a successor the chunk in a file that was used before, and nothing of stored ones', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-chunk-files-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const files = new ChunkFiles(directory);
  const stored = [chunkOf('1', 2 ** 20), chunkOf('2', 2 ** 20)];
  for (const chunk of stored) files.add(chunk);
  for (const chunk of stored) files.remove(chunk);
  const shorter = chunkOf('3', 2 ** 20 - 100);
  expect(files.add(shorter)).toBe(true);
  expect(readdirSync(directory)).toHaveLength(2);

  const found = [...new ChunkFiles(directory).found(new Map())] as WaitingChunk[];
  expect(found.map(({ chunk, bytes }) => [chunk, Buffer.compare(bytes, shorter.bytes)])).toEqual([
    [shorter.chunk, 0],
  ]);
  expect(readdirSync(directory)).toHaveLength(1);
});

it('fails, and keeps the file, when a successor cannot open a chunk', () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-chunk-files-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const name = `${'1'.repeat(32)}.3.2.100`;
  symlinkSync(name, join(directory, name));
  expect(() => [...new ChunkFiles(directory).found(new Map())]).toThrow('ELOOP');
  expect(readdirSync(directory)).toEqual([name]);
});
