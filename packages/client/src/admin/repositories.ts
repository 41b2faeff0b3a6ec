/** The backup repositories that the cluster knows. */

import { HoldfastError, type RepositoryAccess, type RepositoryRecord } from '@holdfast/protocol';
import type { Cluster } from '../cluster/cluster.ts';
import { type CallRegistry, registryCaller } from './registry-calls.ts';

/** The repositories of backups that the cluster knows by name. */
export class Repositories {
  readonly #cluster: Pick<Cluster, 'callLeader' | 'identity'>;
  readonly #call: CallRegistry;

  constructor(cluster: Pick<Cluster, 'callLeader' | 'identity'>) {
    this.#cluster = cluster;
    this.#call = registryCaller(cluster);
  }

  /** All repositories, by name, without their credentials. */
  async list(signal?: AbortSignal): Promise<readonly RepositoryRecord[]> {
    const { repositories } = await this.#call('registry.repositories', {}, signal);
    return repositories;
  }

  /**
   * A repository with its credentials, or undefined if the name is unknown. FORBIDDEN unless this
   * host is a peer or an administrator's.
   */
  async access(name: string, signal?: AbortSignal): Promise<RepositoryAccess | undefined> {
    if (this.#cluster.identity.role === 'client')
      throw new HoldfastError(
        'FORBIDDEN',
        `this host is only a client of the cluster, which does not get the password of repository '${name}': give the repository's place instead of its name, and its password`,
      );
    const method = 'registry.repository-access';
    return (await this.#call(method, { name }, signal)).access;
  }
}
