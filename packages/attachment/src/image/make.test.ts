import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  decodeGeometry,
  estimatedSpace,
  IMAGE_BLOCK_BYTES,
  imageBytesOf,
} from '@holdfast/protocol';
import { expect, it, onTestFinished } from 'vitest';
import { makeFileSystem } from './make.ts';

const MIB = 2 ** 20;

it.each([16, 64, 128, 300, 1_024, 10_240])(
  'makes a file system of %i MiB that holds what is estimated for it',
  async (size) => {
    const directory = await mkdtemp(join(tmpdir(), 'holdfast-image-'));
    onTestFinished(() => rm(directory, { recursive: true }));
    const [path, bytes] = [join(directory, 'image'), imageBytesOf(size * MIB)];
    await using image = await open(path, 'w+');
    await image.truncate(bytes);
    await makeFileSystem(path, bytes);
    const { buffer } = await image.read(Buffer.alloc(IMAGE_BLOCK_BYTES), 0, IMAGE_BLOCK_BYTES, 0);
    const forFiles = decodeGeometry(buffer).freeBytes - Math.min(16 * MIB, bytes / 50);
    expect(Math.abs(estimatedSpace(size * MIB, 0).totalBytes - forFiles)).toBeLessThan(MIB / 8);
  },
);
