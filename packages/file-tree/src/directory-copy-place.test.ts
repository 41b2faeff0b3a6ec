import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { rmdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tryExclusiveLock } from '@holdfast/linux/locks';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DirectoryCopyPlace } from './directory-copy-place.ts';
import { removeIfEmpty } from './mount-points.ts';

vi.mock('./mount-points.ts', { spy: true });
vi.mock('@holdfast/linux/locks', { spy: true });

it('does not publish a copy that another host has begun to remove', async () => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-copy-place-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'd'));
  writeFileSync(join(root, 'd/old'), '');
  const target = { name: 'd', overwrite: true, isDirectory: true };
  const place = await DirectoryCopyPlace.begin(root, { target });
  const stage = readdirSync(root).find((name) => name !== 'd') ?? '';
  mkdirSync(join(root, stage, 'd/b'), { recursive: true });
  writeFileSync(join(root, stage, 'd/a'), '');
  // In a Holdfast mount and on NFS, the flock of a directory holds on its own host only.
  vi.mocked(tryExclusiveLock).mockReturnValue(true);
  const [halfway, goOn] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  vi.mocked(removeIfEmpty).mockImplementation(async (path) => {
    if (!path.endsWith('/b')) return false;
    halfway.resolve();
    await goOn.promise;
    await rmdir(path);
    return true;
  });
  const other = DirectoryCopyPlace.begin(root, { target: { ...target, name: 'e' } });
  await halfway.promise;
  vi.mocked(removeIfEmpty).mockReset();
  await expect(place.publish()).rejects.toThrow('another copy');
  goOn.resolve();
  await (await other).discard();
  await place.discard().catch(() => {});
  expect(readdirSync(root, { recursive: true })).toEqual(['d', 'd/old']);
});
