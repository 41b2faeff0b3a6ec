import { type FileHandle, open, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectorySource } from './directory-source.ts';

it('does not take a read that ends at a bad sector for the end of a file', async () => {
  const source = new DirectorySource(import.meta.dirname);
  const { ino: inode, dev: deviceId } = await stat(import.meta.filename, { bigint: true });
  const entry = { ...(await source.root()), kind: 'file', inode, deviceId } as const;
  const file = await source.open(basename(import.meta.filename), entry);
  onTestFinished(() => file.close());
  await using any = await open(import.meta.filename);
  const buffer = Buffer.alloc(100);
  const read = vi
    .spyOn(Object.getPrototypeOf(any) as FileHandle, 'read')
    .mockResolvedValueOnce({ bytesRead: 10, buffer })
    .mockRejectedValueOnce(new Error('i/o error'));
  onTestFinished(() => read.mockRestore());

  await expect(file.read(buffer, 0)).rejects.toThrow('i/o error');
});
