import { expect, it } from 'vitest';
import { DirectorySource } from './directory-source.ts';

it('names what is gone in its own letters', async () => {
  const source = new DirectorySource(import.meta.dirname);
  const path = Buffer.from('süß').toString('latin1');
  await expect(source.open(path, await source.root())).rejects.toThrow('süß is gone');
});

it('does not take extended attributes that cannot be read for none', async () => {
  const source = new DirectorySource(import.meta.dirname);
  // A name that is too long makes the system call fail, as a bad disk does.
  await expect(source.xattrs('x'.repeat(300))).rejects.toMatchObject({ code: 'DISK_FAILED' });
  expect(await source.xattrs('gone')).toEqual([]);
});
