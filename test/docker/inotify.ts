/** A container that watches a volume, while one on another host changes it. */
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

/** Prints the file whenever a rename has replaced it. */
const RELOADER = `
  const fs = require('fs');
  fs.watch('/data', (event, name) => {
    if (event === 'rename' && name === 'routes') console.log(fs.readFileSync('/data/routes', 'utf8'));
  });
  console.log('watching');`;

/** The volume 'data' exists, and `image` has Node.js. The watcher is not root, as many servers are not. */
export async function expectContainerReloads(
  writer: Host,
  watcher: Host,
  image: string,
): Promise<void> {
  const run = ['run', '-v', 'data:/data'];
  await watcher.docker([
    ...run,
    '-d',
    '--name',
    'reloader',
    '--user',
    '1000',
    image,
    'node',
    '-e',
    RELOADER,
  ]);
  const printed = async (): Promise<string> => (await watcher.docker(['logs', 'reloader'])).stdout;
  await waitFor('the watch', async () => (await printed()) !== '', 120_000);
  await writer.docker([
    ...run,
    '--rm',
    image,
    'sh',
    '-c',
    'printf new >/data/tmp; mv /data/tmp /data/routes',
  ]);
  await waitFor('the reload', async () => (await printed()) !== 'watching\n', 120_000);
  expect(await printed()).toBe('watching\nnew\n');
  await watcher.docker(['rm', '-f', 'reloader']);
}
