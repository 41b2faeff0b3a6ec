import { expect, it } from 'vitest';
import { DirectorySource } from './directory-source.ts';

it('names what is gone in its own letters', async () => {
  const source = new DirectorySource(import.meta.dirname);
  const path = Buffer.from('süß').toString('latin1');
  await expect(source.open(path, await source.root())).rejects.toThrow('süß is gone');
});
