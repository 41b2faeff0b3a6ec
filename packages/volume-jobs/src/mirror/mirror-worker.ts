/** Asks the cluster which mirrors this host is to keep going, and has a link for each. */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type ClusterClient, registryCaller } from '@holdfast/client';
import { type Rounds, Workers } from '@holdfast/runtime';
import type { MirrorLink, MirrorLinkOptions } from './link.ts';
import { MirrorPartner } from './partner.ts';

/** Milliseconds between two questions. Each renews the leases. */
const ASK_MS = 2_000;

/** What {@link keepMirrors} works with. */
export interface MirrorWorkerOptions
  extends Pick<MirrorLinkOptions, 'dataDirectory' | 'membership' | 'report'> {
  readonly client: ClusterClient;
  readonly signal: AbortSignal;
}

/** Resolves when it was told to stop, and its links have ended. */
export async function keepMirrors(options: MirrorWorkerOptions): Promise<void> {
  const { client, signal: stopping, ...given } = options;
  const [worker, workers] = [randomBytes(12).toString('hex'), new Workers()];
  const call = registryCaller(client.cluster);
  const { clusterId } = client.cluster.identity;
  const links = new Map<string, MirrorLink>();
  /** Links that are ending. One that waits for its partner must not keep the leases of others from being renewed. */
  const ending = new Map<string, Promise<unknown>>();
  const end = (name: string, link: MirrorLink): void => {
    links.delete(name);
    const closed = link
      .close()
      .catch((error: unknown) => given.report('mirror.failing', { error }));
    ending.set(
      name,
      closed.finally(() => ending.delete(name)),
    );
  };
  const asking: Rounds = workers.add('mirrors', ASK_MS, async (signal) => {
    await client.cluster.ready(signal);
    if (client.cluster.level < 3) return ASK_MS;
    const holding = [...links.keys(), ...ending.keys()];
    const { mirrors } = await call('registry.mirror-take', { worker, holding }, signal);
    for (const [name, link] of links) {
      const mirror = mirrors.find((one) => one.name === name);
      if (mirror !== undefined) link.update(mirror);
      if (mirror === undefined || !link.isCurrent) end(name, link);
    }
    for (const mirror of mirrors) {
      if (links.has(mirror.name) || ending.has(mirror.name)) continue;
      // A worker that has nothing to do needs no memory for it.
      const { MirrorLink } = await import('./link.ts');
      const parts = { ...given, call, clusterId, workers, onOutdated: () => asking.wake() };
      links.set(mirror.name, new MirrorLink(mirror, parts));
    }
    return ending.size > 0 ? ASK_MS / 10 : ASK_MS;
  });
  // If the disk fails, the first link says so.
  await MirrorPartner.removeLeft(given.dataDirectory).catch(() => {});
  asking.start();
  if (!stopping.aborted) await once(stopping, 'abort');
  await asking.stop();
  for (const [name, link] of links) end(name, link);
  await Promise.all(ending.values());
}
