/** Puts the driver together and starts it. */
import type { Admin } from '@holdfast/api/client';
import type { Attachments } from '@holdfast/attachment';
import { HookAgent } from '@holdfast/attachment/hooks/hook-agent';
import type { ClusterClient } from '@holdfast/client';
import { notingEvents } from '@holdfast/history/events/log-events';
import { EventOutbox } from '@holdfast/history/events/outbox';
import { HISTORY_LIMITS } from '@holdfast/history/limits';
import type { ContainerUse } from '@holdfast/history/reports/report';
import { Reporter, routeOfClient } from '@holdfast/history/reports/reporter';
import { levelOf } from '@holdfast/protocol';
import type { Log } from '@holdfast/runtime';
import { ClusterVolumes } from './controller/cluster-volumes.ts';
import { controllerAnswers } from './controller/controller.ts';
import { identityAnswers, registrationAnswers } from './identity.ts';
import { CSI_USER, nodeAnswers } from './node/node.ts';
import { type PodCalls, PodHooks } from './node/pod-hooks.ts';
import { serve } from './protocol/serve.ts';
import { SERVICES } from './protocol/services.ts';

/** Characters of a container's name in a report. */
const NAME_MAX = 256;

/** Options of {@link startCsiDriver}. */
export interface CsiDriverOptions {
  readonly client: ClusterClient;
  /** Makes this host's attachments for a user. */
  readonly attachmentsOf: (options: { user: string; log: Log }) => Attachments;
  /** Only the Controller needs it, so a host without a peer can serve Node. */
  readonly admin: Admin;
  readonly socketPath: string;
  /** A socket in the kubelet's plugins_registry. Default: no kubelet is told of the driver. */
  readonly registrationPath?: string;
  /** The API server, and a file on disk for the post hooks that pods are owed. Default: no hooks are run. */
  readonly hooks?: { readonly api: PodCalls; readonly path: string };
  /** Of Holdfast. */
  readonly version: string;
  readonly log: Log;
}

/**
 * Serves Identity, Controller, GroupController and Node on one socket, until the returned function is called. What is published stays so then.
 * Throws PORT_IN_USE when another process serves a socket, and BAD_CONFIG when its path cannot be used.
 */
export async function startCsiDriver(options: CsiDriverOptions): Promise<() => Promise<void>> {
  const { client, socketPath, registrationPath } = options;
  const host = client.cluster.identity.name;
  const outbox = new EventOutbox();
  const log = notingEvents(options.log, outbox, host);
  const attachments = options.attachmentsOf({ user: CSI_USER, log });
  const stop = new AbortController();
  const stopping = stop.signal;
  const cluster = new ClusterVolumes(client, options.admin);
  const { controller, groups } = controllerAnswers(cluster);
  const services = [
    [SERVICES.identity, identityAnswers(options.version)],
    [SERVICES.controller, controller],
    [SERVICES.groups, groups],
    [SERVICES.node, nodeAnswers({ attachments, volumes: client.volumes, host, stopping })],
  ] as const;
  const closers = [await serve(socketPath, services, log)];
  const watch = attachments.watch();
  const { workers } = attachments;
  const route = routeOfClient(client.cluster);
  const measure = async () => ({
    containers: podsOf(attachments),
    ...(levelOf(route.map()) >= 4 && { refused: attachments.refusedServers() }),
  });
  const reporter = new Reporter({ ...route, source: 'csi-driver', outbox, measure, workers });
  reporter.start();
  closers.push(
    () => watch.close(),
    () => reporter.close(),
  );
  const close = async (): Promise<void> => {
    stop.abort();
    await Promise.all(closers.map((closer) => closer()));
  };
  try {
    if (options.hooks !== undefined) {
      const { api, path } = options.hooks;
      const containers = new PodHooks(api, attachments);
      const agent = new HookAgent({ cluster: client.hooks, containers, host, path, log, workers });
      agent.start();
      closers.push(() => agent.close());
    }
    // Last, because the kubelet calls the driver as soon as it sees this socket.
    const registration = [SERVICES.registration, registrationAnswers(socketPath, log)] as const;
    if (registrationPath !== undefined)
      closers.push(await serve(registrationPath, [registration], log));
  } catch (error) {
    await close();
    throw error;
  }
  log.info({ event: 'csi.listening', socketPath });
  return close;
}

/** The pods that have volumes now. Nomad does not tell whose a target is. */
function podsOf(attachments: Attachments): ContainerUse[] {
  return attachments
    .uses()
    .flatMap(({ user, volume, label, isSuspended }) =>
      user === CSI_USER && label !== undefined && !isSuspended
        ? { volume, name: label.slice(0, NAME_MAX) }
        : [],
    )
    .slice(0, HISTORY_LIMITS.reportedContainersMax);
}
