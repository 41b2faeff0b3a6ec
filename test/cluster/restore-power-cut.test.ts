import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backup, initRepository, type RestoreCounts } from '@holdfast/backup';
import { DirectorySource } from '@holdfast/file-tree';
import { expect, it, onTestFinished } from 'vitest';
import { MemoryStore } from '../../packages/backup/src/testing/memory-store.ts';
import { restoreToDirectory } from '../../packages/volume-jobs/src/backup/backup-volume.ts';
import { cutPower, VolatileDisk } from './power/volatile-disk.ts';

it("a restore into a host's directory that goes on after a power cut gives every byte", async () => {
  const root = fs.mkdtempSync(join(tmpdir(), 'holdfast-restore-cut-'));
  const disk = new VolatileDisk(join(root, 'disk'), 32);
  onTestFinished(() => {
    disk.unmount();
    fs.rmSync(root, { recursive: true });
  });
  const [from, directory] = [join(root, 'from'), join(disk.path, 'to')];
  // A hole at the end: ext4 then records the size before it has written the bytes.
  const content = Buffer.concat([Buffer.alloc(8_192, 1), Buffer.alloc(2 ** 20)]);
  fs.mkdirSync(from);
  fs.writeFileSync(join(from, 'file'), content);
  const cost = { N: 1024, r: 8, p: 1 };
  const repository = await initRepository({ store: new MemoryStore(), password: 'secret', cost });
  const { snapshot } = await backup(repository, { source: new DirectorySource(from), path: '/v' });
  const request = {
    snapshot,
    directory,
    overwrite: 'if-changed',
    isExact: false,
    lockWaitMs: 0,
  } as const;
  const { signal } = new AbortController();
  const report = { onExpected() {}, onProgress() {}, onWarning() {}, signal };
  const cut = ({ files }: RestoreCounts): void => {
    if (files === 0) return;
    // Any sync commits the journal, with the size and times of all files.
    fs.writeFileSync(join(disk.path, 'other'), 'x', { flush: true });
    cutPower([disk.path]);
    throw new Error('the power is cut');
  };
  const first = restoreToDirectory(repository, request, { ...report, onProgress: cut });
  await expect(first).rejects.toThrow('the power is cut');
  disk.remount();
  await restoreToDirectory(repository, request, report);
  expect(fs.readFileSync(join(directory, 'file')).equals(content)).toBe(true);
});
