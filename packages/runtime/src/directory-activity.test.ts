import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { directoryActivity } from './directory-activity.ts';

it('tells of files in a directory that is made later, and made again', async () => {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-activity-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const path = join(root, 'a', 'b');
  const activity = directoryActivity(path);
  let told = Promise.withResolvers<void>();
  const stop = activity.onChange(() => told.resolve());
  const steps = [
    () => mkdirSync(path, { recursive: true }),
    () => writeFileSync(join(path, 'first'), ''),
    () => rmSync(join(root, 'a'), { recursive: true }),
    () => mkdirSync(path, { recursive: true }),
    () => writeFileSync(join(path, 'second'), ''),
  ];
  for (const step of steps) {
    told = Promise.withResolvers<void>();
    step();
    await told.promise;
    expect(activity.isWatched()).toBe(true);
  }
  stop();
  expect(activity.isWatched()).toBe(false);
});
