/** Asks the cluster which mirrors this host is to keep going, and has a link for each. */

import { randomBytes } from 'node:crypto';
import type { ClusterClient } from '@holdfast/client';
import { describeFailure, type MirrorRecord } from '@holdfast/protocol';
import type { Rounds, WorkerRound, Workers } from '@holdfast/runtime';
import type { MirrorLink, MirrorLinkOptions } from './link.ts';
import { MirrorPartner } from './partner.ts';

/** Milliseconds between two questions. Each renews the leases. */
const ASK_MS = 2_000;

/** What {@link keepMirrors} works with. */
export interface MirrorWorkerOptions
  extends Pick<MirrorLinkOptions, 'dataDirectory' | 'membership' | 'report'> {
  readonly client: ClusterClient;
  readonly workers: Workers;
  readonly signal: AbortSignal;
}

/** Reports each new failure at once. The runner tells only of those that last, and never of outages. */
function reported(round: WorkerRound, report: MirrorLinkOptions['report']): WorkerRound {
  let last = '';
  return async (signal, failed) => {
    try {
      const pauseMs = await round(signal, failed);
      if (last !== '') report('mirrors.recovered', {});
      last = '';
      return pauseMs;
    } catch (error) {
      const problem = describeFailure(error);
      if (problem !== last && !signal.aborted) report('mirrors.failing', { problem });
      last = problem;
      throw error;
    }
  };
}

/** Resolves when it was told to stop, and its links have ended. */
export async function keepMirrors(options: MirrorWorkerOptions): Promise<void> {
  const { client, signal: stopping, workers, ...given } = options;
  const worker = randomBytes(12).toString('hex');
  const { call } = client;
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
  const begin = async (mirror: MirrorRecord, signal: AbortSignal): Promise<void> => {
    const { name, token } = mirror;
    try {
      // A worker that has nothing to do needs no memory for it.
      const { MirrorLink } = await import('./link.ts');
      const parts = { ...given, call, clusterId, workers, onOutdated: () => asking.wake() };
      links.set(name, new MirrorLink(mirror, parts));
    } catch (error) {
      const problem = `its worker cannot begin: ${describeFailure(error)}`;
      await call(
        'registry.mirror-note',
        { name, token, note: { kind: 'problem', problem } },
        signal,
      );
      throw error;
    }
  };
  const ask: WorkerRound = async (signal, failed) => {
    await client.cluster.ready(signal);
    if (client.cluster.level < 3) return ASK_MS;
    const holding = [...links.keys(), ...ending.keys()];
    const { mirrors } = await call('registry.mirror-take', { worker, holding }, signal);
    for (const [name, link] of links) {
      const mirror = mirrors.find((one) => one.name === name);
      if (mirror !== undefined) link.update(mirror);
      if (mirror === undefined || !link.isCurrent) end(name, link);
    }
    for (const mirror of mirrors)
      if (!links.has(mirror.name) && !ending.has(mirror.name))
        await begin(mirror, signal).catch(failed);
    return ending.size > 0 ? ASK_MS / 10 : ASK_MS;
  };
  const asking: Rounds = workers.add('mirrors', ASK_MS, reported(ask, given.report));
  // If the disk fails, the first link says so.
  await MirrorPartner.removeLeft(given.dataDirectory).catch(() => {});
  await asking.runUntil(stopping);
  for (const [name, link] of links) end(name, link);
  await Promise.all(ending.values());
}
