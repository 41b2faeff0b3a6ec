import { mkdirSync, mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { realPathBelow } from './source.ts';

it("follows links as the host would, and never out of the host's root", async () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'holdfast-host-'));
  const at = (path: string): string => join(root.path, path);
  mkdirSync(at('srv/nfs/shop'), { recursive: true });
  writeFileSync(at('srv/file'), '');
  symlinkSync('/srv/nfs', at('data'));
  symlinkSync('../../../../../data/shop', at('srv/up'));
  symlinkSync('circle', at('circle'));
  const real = (path: string): Promise<string> => realPathBelow(root.path, path);

  expect(await real('/data/shop/')).toBe('/srv/nfs/shop');
  expect(await real('/srv/up')).toBe('/srv/nfs/shop');
  expect(await real('/data/../file')).toBe('/srv/file');
  await expect(real('/circle')).rejects.toThrow('circle of symbolic links');
  await expect(real('/data/none')).rejects.toMatchObject({ code: 'ENOENT' });
});
