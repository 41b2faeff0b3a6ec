import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { lockDirectory } from './claim-directory.ts';

it('can be locked whatever has become of the files of its lock', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-lock-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await (await lockDirectory(directory)).release();
  const files = readdirSync(join(directory, 'LOCK')).filter((name) => !name.startsWith('LO'));
  expect(files.length).toBeGreaterThan(1);
  for (const name of files) {
    const path = join(directory, 'LOCK', name);
    for (const bytes of ['', 'x'.repeat(100)]) {
      writeFileSync(path, bytes);
      const lock = await lockDirectory(directory);
      await expect(lockDirectory(directory)).rejects.toMatchObject({ code: 'DIRECTORY_IN_USE' });
      await lock.release();
    }
  }
});
