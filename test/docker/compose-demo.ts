/** Three peers on one machine, from compose.demo.yaml. */
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

const DEMO = fileURLToPath(new URL('../../docker/compose.demo.yaml', import.meta.url));

/** Starts them with Holdfast's image, kills one, and removes them again. */
export async function expectDemoWorks(host: Host, image: string): Promise<void> {
  const demo = ['docker-compose', '-p', 'demo', '-f', DEMO];
  const compose = (...command: string[]) =>
    host.exec([...demo, ...command], {
      env: { ...process.env, HOLDFAST_IMAGE: image },
      timeoutMs: 120_000,
    });
  const shell = (script: string) => host.exec(['sh', '-c', script], { check: false });
  await compose('up', '-d');
  const isMounted = 'for p in 1 2 3; do mountpoint -q /mnt/holdfast-demo/peer$p || exit 1; done';
  await waitFor('three mounts', async () => (await shell(isMounted)).status === 0, 120_000);
  await shell('cd /mnt/holdfast-demo/peer1 && mkdir photos && echo sunrise >photos/one');
  const seen = await shell('cd /mnt/holdfast-demo && cat peer2/photos/one peer3/photos/one');
  expect(seen.stdout).toBe('sunrise\nsunrise\n');
  await compose('kill', 'peer3');
  await shell('echo noon >>/mnt/holdfast-demo/peer2/photos/one');
  expect((await shell('cat /mnt/holdfast-demo/peer1/photos/one')).stdout).toBe('sunrise\nnoon\n');
  await compose('down', '-v');
}
