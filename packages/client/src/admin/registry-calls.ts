/** Calls the methods of the table of calls on the leader of the system shard. */
import type { RegistryMethod, RegistryReply, RegistryRequest } from '@holdfast/api/client';
import { SYSTEM_SHARD } from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';

/** Repeats a call through elections, and throws, as {@link Cluster.callLeader} does. A function makes the request of each try. */
export type CallRegistry = <Method extends RegistryMethod>(
  method: Method,
  request: NoInfer<RegistryRequest<Method> | (() => RegistryRequest<Method>)>,
  signal?: AbortSignal,
  how?: { readonly isLongPoll: boolean },
) => Promise<RegistryReply<Method>>;

/** The typed calls of a cluster. */
export function registryCaller(cluster: Pick<Cluster, 'callLeader'>): CallRegistry {
  return async (method, request, ...rest) =>
    (await cluster.callLeader<never>(SYSTEM_SHARD, method, request, ...rest)).header;
}
