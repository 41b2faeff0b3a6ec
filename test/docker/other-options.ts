/** Docker with the authorization plugin, turned on as docs/how-to/change-volume.md says. */
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

const LAUNCHER = fileURLToPath(new URL('../../bin/holdfast', import.meta.url));
const SOCKET = '/run/docker/plugins/holdfast.d/options';
const SPEC = '/etc/docker/plugins/holdfast-options.spec';

/** Does something while the engine asks the plugin. The host is left as it was. */
export async function withOptionsCheck(host: Host, work: () => Promise<unknown>): Promise<void> {
  const isThere = async (): Promise<boolean> =>
    (await host.exec(['test', '-S', SOCKET], { check: false })).status === 0;
  const own = (await isThere()) ? undefined : host.spawn([LAUNCHER, 'docker-socket'], '/dev/null');
  try {
    await waitFor('the socket of the plugin', isThere, 30_000);
    await host.exec(['sh', '-c', `mkdir -p /etc/docker/plugins; echo unix://${SOCKET} >${SPEC}`]);
    await host.engine.authorizeBy(['holdfast-options']);
    await work();
  } finally {
    await host.engine.authorizeBy([]);
    await host.exec(['rm', '-f', SPEC]);
    own?.signal('SIGTERM');
  }
}

/** The volume 'data' exists, with a size of 1G. */
export async function expectOtherOptionsRefused(host: Host): Promise<void> {
  const create = (name: string, size: string): ReturnType<Host['docker']> =>
    host.docker(['volume', 'create', '-d', 'holdfast', '-o', `size=${size}`, name], {
      check: false,
    });
  expect((await create('data', '2G')).status).toBe(0);
  await withOptionsCheck(host, async () => {
    expect((await create('data', '2G')).stderr).toMatch(
      /'data' exists with other options: size is 1 GiB, not 2 GiB; see 'holdfast volume set'/,
    );
    expect((await create('data', '1G')).status).toBe(0);
    expect((await create('another', '2G')).status).toBe(0);
    await host.docker(['volume', 'rm', 'another']);
  });
}
