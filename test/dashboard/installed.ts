/** Checks the dashboard of an installed host from another one. */
import { deepStrictEqual } from 'node:assert';
import { join } from 'node:path';
import type { Host } from '../lab/host.ts';
import { waitFor } from '../lab/processes.ts';

/** Throws unless the link that `holdfast ui` prints on `host` lets `visitor` in, and nothing else does. */
export async function checkDashboard(host: Host, visitor: Host): Promise<void> {
  let link: string | undefined;
  await waitFor(
    `a link to the dashboard of ${host.name}`,
    async () => {
      const { stdout } = await host.exec(['holdfast', 'ui', '--name', 'ana'], { check: false });
      link = /https:\S+/.exec(stdout)?.[0];
      return link !== undefined;
    },
    120_000,
  );
  const visit = [process.execPath, join(import.meta.dirname, 'visit.main.ts'), String(link)];
  // The certificate is the peer's own, as the guide says.
  const env = { ...process.env, NODE_TLS_REJECT_UNAUTHORIZED: '0' };
  const seen: unknown = JSON.parse((await visitor.exec(visit, { env })).stdout);
  deepStrictEqual(seen, { page: 200, script: 200, withoutKey: 401, withKey: 200, again: 401 });
}
